/*
 * Finds for each open file and socket the entry of wiring.h that allows it; see
 * audit.h. Pure: reads no file or process.
 */
#include <stdio.h>
#include <string.h>

#include "audit.h"
#include "common/base/ip.h"
#include "common/daemon/configuration.h"
#include "common/daemon/keeper.h"

#define BY_CONFIG "depends on the configuration"

static const char *
mode_text(const struct audit_handle *h)
{
	if (h->writes)
		return (h->reads ? "read,write" : "write");
	return (h->reads ? "read" : "path");
}

static bool
has_prefix(const char *text, const char *prefix)
{
	return (strncmp(text, prefix, strlen(prefix)) == 0);
}

/* --- Files. --- */

static bool
is_event(const char *target)
{
	static const char *const kinds[] = { "anon_inode:[eventpoll]",
		"anon_inode:[eventfd]", "anon_inode:[signalfd]",
		"anon_inode:[timerfd]" };

	for (size_t i = 0; i < COUNT_OF(kinds); i++)
		if (strcmp(target, kinds[i]) == 0)
			return (true);
	return (false);
}

/* Whether this is a daemon's own /proc/PID/stat, from which it takes its
 * processor time for metrics. In a container the PID differs from the one we
 * see. */
static bool
is_own_stat(const char *target)
{
	int pid, size = 0;

	return (sscanf(target, "/proc/%d/stat%n", &pid, &size) == 1 &&
		size > 0 && target[size] == '\0');
}

/* Returns whether a rule for a file or folder covers the handle. A rule that
 * allows writing also allows reading. */
static bool
is_covered(const struct audit_handle *h, unsigned access, const char *path)
{
	size_t size = strlen(path);

	return (strncmp(h->target, path, size) == 0 &&
		(h->target[size] == '\0' || h->target[size] == '/' ||
		    h->target[size] == ' ') &&
		((access & POWERS_WRITE) != 0 ||
		    (!h->writes && (access & POWERS_READ) != 0)));
}

static bool
is_recorded(const struct audit_process *p, const struct audit_handle *h)
{
	const struct powers_path *paths = p->record.paths;

	for (size_t i = 0; p->record_err == ERR_OK && i < p->record.path_count;
	    i++)
		if (is_covered(h, paths[i].access, paths[i].path))
			return (true);
	return (false);
}

static const char *
file_word(const struct audit_declared *d, const struct audit_handle *h)
{
	if (is_event(h->target))
		return ("events");
	if (!h->writes && is_own_stat(h->target))
		return ("its metrics");
	if (strcmp(h->target, "/dev/null") == 0 ||
	    (!h->writes && strcmp(h->target, "/dev/urandom") == 0))
		return ("harmless device");
	if (d->keeps_in_memory && has_prefix(h->target, "/memfd:"))
		return ("in memory, with -dev");
	for (size_t i = 0; i < d->path_count; i++)
		if (is_covered(h, d->paths[i].access, d->paths[i].path))
			return (d->paths[i].why);
	return (NULL);
}

static void
file_compare(struct audit_report *r, const struct audit_process *p,
    const struct audit_declared *d, const struct audit_handle *h)
{
	const char *what = h->number < 0 ? "shared memory" : "open file";
	const char *word = file_word(d, h);
	const char *found;

	if (is_event(h->target)) {
		audit_add(r, AUDIT_SAME, "open file", word, "for events", "");
		return;
	}
	/* Leave out the numbers of pipes, which say nothing. */
	found = has_prefix(h->target, "pipe:[")
		    ? audit_text(r->arena, "%s a pipe", mode_text(h))
		    : audit_text(r->arena, "%s %s", mode_text(h), h->target);
	/* The output of scripts, and the input of handlers of watches. */
	if (d->row->runs == RUNS_ANYTHING &&
	    (has_prefix(h->target, "pipe:[") ||
		has_prefix(h->target, "/memfd:watch")))
		word = "runs anything";
	if (d->looks_up && has_prefix(h->target, "pipe:["))
		word = "result of a DNS lookup";
	if (word != NULL)
		audit_add(r, AUDIT_SAME, what, word, found, "");
	else if (d->lacks_config && is_recorded(p, h))
		audit_add(r, AUDIT_UNSEEN, what, BY_CONFIG, found, "");
	else
		audit_add(r, AUDIT_DIFFERENT, what, "not declared", found,
		    has_prefix(h->target, "pipe:[")
			? "the process inherited this descriptor from the "
			  "program that started it"
			: "");
}

/* --- Sockets of the internet. --- */

static bool
is_same_address(const char *one, const char *other)
{
	struct ip a = ip_parse(slice_of_text(one));
	struct ip b = ip_parse(slice_of_text(other));

	if (a.size == 0)
		return (strcmp(one, other) == 0);
	return (a.size == b.size && memcmp(a.bytes, b.bytes, a.size) == 0);
}

/* A listener at 0.0.0.0 takes IPv6 as well, with a socket at `::`. */
static bool
is_at(const struct audit_listener *l, const struct audit_socket *s)
{
	return (l->family == s->family && l->port == s->port &&
		(is_same_address(l->address, s->address) ||
		    (strcmp(l->address, "0.0.0.0") == 0 &&
			strcmp(s->address, "::") == 0)));
}

static const struct audit_listener *
listener_find(const struct audit_declared *d, const struct audit_socket *s)
{
	for (size_t i = 0; i < d->listener_count; i++)
		if (is_at(&d->listeners[i], s))
			return (&d->listeners[i]);
	return (NULL);
}

/* The listener that accepted a connection. Only the port is compared, because
 * the listener may be at a wildcard address. */
static const struct audit_listener *
acceptor_find(const struct audit_declared *d, const struct audit_socket *s)
{
	for (size_t i = 0; i < d->listener_count; i++) {
		const struct audit_listener *l = &d->listeners[i];

		if (l->family == s->family && l->family != AUDIT_UNIX &&
		    l->port == s->port)
			return (l);
	}
	return (NULL);
}

static bool
may_reach(const struct audit_declared *d, const struct audit_socket *s)
{
	if (d->row->network == NET_CONNECT)
		return (true);
	if (d->row->network != NET_RECURSE)
		return (false);
	if (s->family == AUDIT_UDP)
		return (d->recursor_count > 0);
	for (size_t i = 0; i < d->recursor_count; i++)
		if (d->recursor_ports[i] == s->remote_port)
			return (true);
	return (false);
}

static void
internet_compare(struct audit_report *r, const struct audit_declared *d,
    const struct audit_socket *s)
{
	const char *protocol = s->family == AUDIT_TCP ? "tcp" : "udp";
	const char *at = audit_text(r->arena,
	    strchr(s->address, ':') != NULL ? "[%s]:%d" : "%s:%d", s->address,
	    s->port);
	const struct audit_listener *l = listener_find(d, s);
	bool is_connected = !s->is_listening && s->remote_port != 0;
	const char *found;

	if (!is_connected && l != NULL) {
		audit_add(r, AUDIT_SAME, "socket", l->why,
		    audit_text(r->arena, "%s on %s", protocol, at), "");
		return;
	}
	if (is_connected && (l = acceptor_find(d, s)) != NULL) {
		audit_add(r, AUDIT_SAME, "socket", l->why,
		    audit_text(r->arena, "%s, a peer of %s", protocol, at), "");
		return;
	}
	found = is_connected
		    ? audit_text(r->arena,
			  strchr(s->remote, ':') != NULL ? "%s to [%s]:%d"
							 : "%s to %s:%d",
			  protocol, s->remote, s->remote_port)
		    : audit_text(r->arena, "%s %s %s", protocol,
			  s->is_listening ? "listening on" : "at", at);
	if (!s->is_listening && may_reach(d, s))
		audit_add(
		    r, AUDIT_SAME, "socket", "outgoing connection", found, "");
	else if (d->lacks_config && d->subject < DAEMON_COUNT &&
		 d->row->network != NET_NONE)
		audit_add(r, AUDIT_UNSEEN, "socket", BY_CONFIG, found, "");
	else
		audit_add(
		    r, AUDIT_DIFFERENT, "socket", "not declared", found, "");
}

/* --- Sockets of this machine. --- */

/* The edge (connection between catalogd and another daemon) that a socket
 * belongs to, if this daemon has an end of it. catalogd has an end of every
 * edge. */
static const char *
edge_word(const struct audit_declared *d, const char *path)
{
#define X(peer)                                                             \
	if (has_prefix(path, d->run_dir) &&                                 \
	    strcmp(path + strlen(d->run_dir), "/" #peer "/s") == 0 &&       \
	    (d->subject == DAEMON_catalogd || d->subject == DAEMON_##peer)) \
		return ("connection of " #peer);
	EDGES(X)
#undef X
	return (NULL);
}

/* Returns whether this is the socket on which the daemon notifies the launcher,
 * the keeper or the service manager. */
static bool
is_notice(const struct audit_process *p, const struct audit_declared *d,
    const struct audit_socket *s)
{
	if (!s->is_datagram)
		return (false);
	if (has_prefix(s->peer_path, d->run_dir) &&
	    (strcmp(s->peer_path + strlen(d->run_dir), "/notify") == 0 ||
		strcmp(s->peer_path + strlen(d->run_dir), "/" KEEPER_SOCKET) ==
		    0))
		return (true);
	return (strcmp(s->peer_path, "/run/systemd/notify") == 0 ||
		(s->peer_pid != 0 && s->peer_pid == p->parent));
}

/* Daemons and their helpers talk over socket pairs. */
static bool
is_helpers(const struct audit_declared *d, const struct audit_socket *s)
{
	return ((d->row->runs != RUNS_NOTHING || d->subject >= DAEMON_COUNT) &&
		*s->address == '\0' && *s->peer_path == '\0');
}

static const char *
file_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return (slash != NULL ? slash + 1 : path);
}

/* The receiver of metrics may know the folder by another name, and in a network
 * namespace of its own it has no path that we see. */
static bool
is_sink(const struct audit_declared *d, const struct audit_socket *s)
{
	return (d->sink != NULL && s->is_datagram && *s->address == '\0' &&
		(*s->peer_path == '\0' ||
		    strcmp(file_name(s->peer_path), file_name(d->sink)) == 0));
}

static const char *
unix_word(const struct audit_process *p, const struct audit_declared *d,
    const struct audit_socket *s)
{
	const struct audit_listener *l = listener_find(d, s);
	const char *word;

	if (l != NULL)
		return (l->why);
	if ((word = edge_word(d, s->address)) != NULL)
		return (word);
	if (!s->knows_peer)
		return (NULL);
	if ((word = edge_word(d, s->peer_path)) != NULL)
		return (word);
	if (has_prefix(s->peer_path, d->run_dir) &&
	    strcmp(s->peer_path + strlen(d->run_dir),
		"/" CONFIGURATION_SOCKET) == 0)
		return ("asks for the configuration");
	if (is_notice(p, d, s))
		return ("readiness notification");
	if (is_sink(d, s))
		return ("sends metrics");
	/* A check may connect to Docker, and a script to anything. */
	if (d->subject >= DAEMON_COUNT && d->row->network == NET_CONNECT &&
	    *s->peer_path != '\0')
		return ("outgoing connection");
	if (is_helpers(d, s))
		return (d->subject < DAEMON_COUNT ? "runs helpers"
						  : "for its daemon");
	return (NULL);
}

static const char *
unix_text(struct arena *arena, const struct audit_socket *s)
{
	const char *kind = s->is_datagram ? "unix datagrams" : "unix";

	if (s->is_listening)
		return (audit_text(arena, "%s on %s", kind, s->address));
	if (*s->address != '\0')
		return (
		    audit_text(arena, "%s, a peer of %s", kind, s->address));
	if (s->knows_peer && *s->peer_path != '\0')
		return (audit_text(arena, "%s to %s", kind, s->peer_path));
	if (s->knows_peer && s->peer_pid != 0)
		return (audit_text(
		    arena, "%s to process %d", kind, (int)s->peer_pid));
	return (s->knows_peer ? audit_text(arena, "%s to nobody", kind) : kind);
}

static void
unix_compare(struct audit_report *r, const struct audit_process *p,
    const struct audit_declared *d, const struct audit_socket *s)
{
	const char *word = unix_word(p, d, s);
	const char *found = unix_text(r->arena, s);

	if (word != NULL)
		audit_add(r, AUDIT_SAME, "socket", word, found, "");
	else if (!s->knows_peer && *s->address == '\0')
		audit_add(r, AUDIT_UNSEEN, "socket",
		    "a connection between daemons, or not declared", found, "");
	else if (d->lacks_config && d->subject == DAEMON_httpd &&
		 *s->address != '\0')
		audit_add(r, AUDIT_UNSEEN, "socket", BY_CONFIG, found, "");
	else
		audit_add(
		    r, AUDIT_DIFFERENT, "socket", "not declared", found, "");
}

/* --- All files and sockets. --- */

/* The kernel lists a TCP socket only while it listens or is connected, and a
 * UDP socket only once it has a port. Before and after that, nothing passes. */
static void
unlisted_compare(struct audit_report *r, const struct audit_declared *d,
    const struct audit_handle *h)
{
	const char *protocol = h->protocol != NULL ? h->protocol : "unknown";
	enum audit_family family = audit_protocol_family(h->protocol);
	bool is_tcp = family == AUDIT_TCP;
	bool may_ask = d->row->network == NET_CONNECT || d->recursor_count > 0;
	const char *found =
	    is_tcp ? "tcp, not connected" : "udp, without a port";

	if (family == AUDIT_UNKNOWN)
		audit_add(r, AUDIT_DIFFERENT, "socket", "not declared",
		    audit_text(r->arena, "of protocol %s", protocol), "");
	else if (is_tcp ? d->row->network != NET_NONE : may_ask)
		audit_add(r, AUDIT_SAME, "socket", "being opened or closed",
		    found, "");
	else
		audit_add(
		    r, AUDIT_DIFFERENT, "socket", "not declared", found, "");
}

static void
socket_compare(struct audit_report *r, const struct audit_process *p,
    const struct audit_declared *d, const struct audit_handle *h)
{
	const struct audit_socket *s = h->socket;

	if (s == NULL)
		unlisted_compare(r, d, h);
	else if (s->family == AUDIT_UNIX)
		unix_compare(r, p, d, s);
	else
		internet_compare(r, d, s);
}

/* Report standard input, output or error. False if it is an IP socket, which
 * has to be declared. */
static bool
stream_compare(struct audit_report *r, const struct audit_handle *h)
{
	bool is_socket = has_prefix(h->target, "socket:[");

	if (is_socket && (h->socket == NULL || h->socket->family != AUDIT_UNIX))
		return (false);
	audit_add(r, AUDIT_SAME, "stream", "inherited at startup",
	    is_socket			      ? unix_text(r->arena, h->socket)
	    : has_prefix(h->target, "pipe:[") ? "a pipe"
					      : h->target,
	    "");
	return (true);
}

static void
listeners_missing(struct audit_report *r, const struct audit_process *p,
    const struct audit_declared *d)
{
	for (size_t i = 0; i < d->listener_count; i++) {
		const struct audit_listener *l = &d->listeners[i];
		bool is_there = false;

		for (size_t k = 0; k < p->handle_count; k++)
			is_there =
			    is_there || (p->handles[k].socket != NULL &&
					    is_at(l, p->handles[k].socket));
		r->is_changing = r->is_changing || !is_there;
		if (!is_there)
			audit_add(r, AUDIT_DIFFERENT, "socket",
			    audit_text(r->arena, "%s, on %s%s", l->why,
				l->address,
				l->port > 0
				    ? audit_text(r->arena, ":%d", l->port)
				    : ""),
			    "missing", "");
	}
}

void
audit_compare_handles(struct audit_report *r, const struct audit_process *p,
    const struct audit_declared *d)
{
	if (!p->is_open) {
		audit_add(r, AUDIT_UNSEEN, "files, sockets",
		    "the declared ones", "hidden", "");
		return;
	}
	if (p->handles_why != NULL)
		audit_add(r, AUDIT_UNSEEN, "files, sockets", "all of them",
		    p->handles_why, "");
	for (size_t i = 0; i < p->handle_count; i++) {
		const struct audit_handle *h = &p->handles[i];

		if (h->number >= 0 && h->number < AUDIT_STREAMS &&
		    stream_compare(r, h))
			continue;
		if (has_prefix(h->target, "socket:["))
			socket_compare(r, p, d, h);
		else
			file_compare(r, p, d, h);
	}
	listeners_missing(r, p, d);
}
