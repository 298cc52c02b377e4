/* Answers daemons that ask for the configuration; see
 * configuration_server.h. */
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "acceptance.h"
#include "common/base/called.h"
#include "common/codec/secret.h"
#include "common/config/config_changes.h"
#include "common/config/config_copy.h"
#include "common/daemon/configuration.h"
#include "common/daemon/fd_message.h"
#include "common/daemon/privsep.h"
#include "common/daemon/reset_file.h"
#include "common/hash/hash.h"
#include "configuration_server.h"
#include "finder_start.h"
#include "place_parts.h"
#include "tls_reader.h"

#define QUEUE_MAX 16
#define TURN_MAX  8 /* events; the rest is for the next turn of the loop */

static uint64_t logged; /* hash of the refusal that the launcher has logged */

/* The keys that only the launcher uses keep their first values. */
static struct {
	struct config *first; /* owned; config_launcher_copy() */
	struct buf changed;   /* their names, if the files now differ */
} own_keys;

static bool
watch(const struct configuration_server *s, int fd)
{
	struct epoll_event event = { .events = EPOLLIN, .data.fd = fd };

	return (epoll_ctl(s->events, EPOLL_CTL_ADD, fd, &event) == 0);
}

enum err
configuration_move(
    struct configuration_server *s, const char *run_dir, struct buf *why)
{
	struct sockaddr_un at = { .sun_family = AF_UNIX };

	snprintf(at.sun_path, sizeof(at.sun_path), "%s/" CONFIGURATION_SOCKET,
	    run_dir);
	if (s->listener >= 0) {
		(void)epoll_ctl(s->events, EPOLL_CTL_DEL, s->listener, NULL);
		close(s->listener);
	}
	s->listener =
	    socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (s->events < 0 || s->listener < 0 ||
	    bind(s->listener, (struct sockaddr *)&at, sizeof(at)) != 0 ||
	    chown(at.sun_path, (uid_t)-1, privsep_page_gid()) != 0 ||
	    chmod(at.sun_path, 0600) != 0 ||
	    listen(s->listener, QUEUE_MAX) != 0 || !watch(s, s->listener))
		return (place_error(why, "socket", at.sun_path));
	return (ERR_OK);
}

enum err
configuration_listen(
    struct configuration_server *s, const char *run_dir, struct buf *why)
{
	s->events = epoll_create1(EPOLL_CLOEXEC);
	s->listener = -1;
	return (configuration_move(s, run_dir, why));
}

/* Send a status with a file that holds this text. If that fails, the daemon
 * notices that its connection is closed. */
static bool
answer(int fd, char status, struct slice text)
{
	int file = memfd_create("configuration", MFD_CLOEXEC);
	bool is_sent =
	    file >= 0 &&
	    write(file, text.data, text.size) == (ssize_t)text.size &&
	    fd_message_send(fd, slice(&status, 1), file);

	if (file >= 0)
		close(file);
	return (is_sent);
}

/* The folder is that of our own configuration, so a daemon chooses no path. */
static enum err
reset_answer(const struct accepted *a, enum daemon_id daemon,
    struct slice request, struct buf *copy, struct buf *why)
{
	struct reader from = reader(slice_tail(request, 1));
	struct buf folder = { 0 };
	struct config *config;
	enum err err = ERR_OK;

	if (daemon != DAEMON_catalogd) {
		buf_put_text(why, "only catalogd may ask for " RESET_FILE);
		return (ERR_REFUSED);
	}
	if ((config = accepted_keys(a, a->base, why)) == NULL)
		return (ERR_REFUSED);
	buf_put_slice(&folder, config->keys.data_dir);
	if (folder.size > 0)
		err = reset_file_take(
		    buf_text(&folder), read_be64(&from), copy, why);
	buf_deinit(&folder);
	config_free(config);
	return (err);
}

/* As acceptance_try(), and notes which of the launcher's own keys differ. */
static struct config *
files_take(struct accepted *a)
{
	struct config *config = acceptance_try(a);

	if (config == NULL)
		return (NULL);
	if (own_keys.first == NULL)
		own_keys.first = config_launcher_copy(config);
	buf_reset(&own_keys.changed);
	config_launcher_changes_put(own_keys.first, config, &own_keys.changed);
	return (config);
}

/* The first request of an agent's life is like a reload whose refusal the
 * daemons find out for themselves. */
static enum err
state_answer(struct accepted *a, enum daemon_id daemon, bool is_reload,
    struct buf *out, struct buf *why)
{
	struct configuration_state state = { 0 };
	struct buf files = { 0 }, base = { 0 };
	enum err err = ERR_OK;

	if (is_reload || !a->has_files)
		config_free(files_take(a));
	if (a->has_files)
		err = config_copy_narrow(
		    daemon, a->argc, a->argv, a->files, &files, why);
	if (a->has_files && err == ERR_OK)
		err = config_copy_narrow(
		    daemon, a->argc, a->argv, a->base, &base, why);
	state.has_files = a->has_files;
	state.is_logged = !is_reload || slice_hash(a->refusal) == logged;
	state.files = buf_slice(&files);
	state.base = buf_slice(&base);
	state.refusal = a->refusal;
	state.awaited = buf_slice(&own_keys.changed);
	configuration_state_put(&state, out);
	secret_wipe(&files);
	secret_wipe(&base);
	return (err);
}

/* A file that is half written or away for a moment must not let anybody in. */
static bool
is_guarded(const struct accepted *a, struct slice files)
{
	static const char parts[][16] = { "verify_", "ca_file", "ca_path",
		"default_policy" };
	struct buf why = { 0 };
	struct config *now = config_copy_keys(a->argc, a->argv, a->files, &why);
	struct config *next = config_copy_keys(a->argc, a->argv, files, &why);
	bool is_found = false;

	if (now != NULL && next != NULL)
		config_changes(now, next);
	for (size_t i = 0; next != NULL && i < next->changes.count; i++) {
		const char *key =
		    arena_text(&next->arena, next->changes.items[i].key);

		for (size_t j = 0; j < COUNT_OF(parts); j++)
			is_found |=
			    strstr(key, parts[j]) != NULL &&
			    config_doc_find(key)->fate == CONFIG_APPLIED;
	}
	config_free(now);
	config_free(next);
	buf_deinit(&why);
	return (is_found);
}

/* The digest has a secret seed, because the files hold the tokens of other
 * daemons. Files that cannot be read have the digest of the reason. */
static enum err
files_answer(const struct accepted *a, struct buf *out, struct buf *why)
{
	static uint64_t seed;
	struct buf files = { 0 }, reason = { 0 };
	enum configuration_files verdict = FILES_CHANGED;
	bool is_read;

	if (!a->has_files)
		return (FAIL(why, ERR_REFUSED,
		    ADVICE("the reader keeps no accepted configuration: see "
			   "proconsul-setup(8)")));
	is_read = config_copy(DAEMON_COUNT, a->argc, a->argv, &files,
		      &reason) == ERR_OK;
	if (seed == 0)
		seed = hash_seed();
	if (is_read && slice_equal(buf_slice(&files), a->files))
		verdict = a->refusal.size == 0 ? FILES_ACCEPTED : FILES_CHANGED;
	else if (is_read && is_guarded(a, buf_slice(&files)))
		verdict = FILES_GUARDED;
	buf_put_u8(out, (uint8_t)verdict);
	buf_put_be64(
	    out, hash_bytes(seed, buf_slice(is_read ? &files : &reason)));
	secret_wipe(&files);
	buf_deinit(&reason);
	return (ERR_OK);
}

static enum err
wish_answer(const char *run_dir, enum daemon_id daemon, struct slice request,
    int argc, char **argv, struct buf *copy, struct buf *why)
{
	uint8_t wish = request.data[0];
	struct accepted a;
	enum err err;

	/* If no daemon runs, the one that asks begins a start of the agent. */
	if (wish == CONFIGURATION_ACCEPTED)
		accepted_forget(run_dir);
	accepted_open(&a, run_dir, argc, argv);
	if (wish == CONFIGURATION_ACCEPTED || wish == CONFIGURATION_RELOAD)
		err = state_answer(
		    &a, daemon, wish == CONFIGURATION_RELOAD, copy, why);
	else if (wish == CONFIGURATION_FILES_WATCH)
		err = files_answer(&a, copy, why);
	else if (wish == CONFIGURATION_RESET)
		err = reset_answer(&a, daemon, request, copy, why);
	else
		err = tls_reader_answer(&a, daemon, request, copy, why);
	accepted_close(&a);
	return (err);
}

/* Returns the folder of the socket at which this connection was made, lent by
 * *at; NULL if there is none. */
static const char *
run_dir_of(int fd, struct sockaddr_un *at)
{
	socklen_t size = sizeof(*at) - 1;
	char *slash;

	*at = (struct sockaddr_un){ 0 };
	if (getsockname(fd, (struct sockaddr *)at, &size) != 0 ||
	    (slash = strrchr(at->sun_path, '/')) == NULL)
		return (NULL);
	*slash = '\0';
	return (at->sun_path);
}

/* Fill *copy or *why. Returns the status of the answer. */
static char
prepare(int fd, enum daemon_id daemon, struct slice request, int argc,
    char **argv, struct buf *copy, struct buf *why)
{
	uint64_t id = configuration_id(argc, argv);
	struct sockaddr_un at;
	enum err err;

	if (!slice_starts_with(request, slice(&id, sizeof(id)))) {
		buf_put_text(why, "the flags of the reader name other files");
		return (CONFIGURATION_OTHER);
	}
	request = slice_tail(request, sizeof(id));
	if (request.size == 0)
		err = config_copy(daemon, argc, argv, copy, why);
	else
		err = wish_answer(run_dir_of(fd, &at), daemon, request, argc,
		    argv, copy, why);
	if (err != ERR_OK)
		secret_wipe(copy);
	if (request.size > 0 &&
	    (request.data[0] == CONFIGURATION_TLS_WATCH ||
		request.data[0] == CONFIGURATION_FILES_WATCH))
		return (err == ERR_OK ? CONFIGURATION_WATCH_COPY
				      : CONFIGURATION_WATCH_REFUSED);
	return (err == ERR_OK ? CONFIGURATION_COPY : CONFIGURATION_REFUSED);
}

/* Serve a request that has brought a descriptor. */
static void
find_serve(int fd, struct slice request, int pipe, int argc, char **argv)
{
	struct buf wish = { 0 };
	struct sockaddr_un at;
	const char *run_dir = run_dir_of(fd, &at);
	struct accepted a;

	configuration_request_put(
	    configuration_id(argc, argv), CONFIGURATION_FIND, SLICE(""), &wish);
	if (slice_starts_with(request, buf_slice(&wish))) {
		accepted_open(&a, run_dir, argc, argv);
		finder_start(&a, run_dir, slice_tail(request, wish.size), pipe);
		accepted_close(&a);
	}
	buf_deinit(&wish);
}

bool
configuration_answer(int fd, enum daemon_id daemon, int argc, char **argv)
{
	struct buf request = { 0 }, copy = { 0 }, why = { 0 };
	int pipe;
	ssize_t size = fd_message_receive(fd,
	    buf_extend(&request, CONFIGURATION_REQUEST_BYTES_MAX),
	    CONFIGURATION_REQUEST_BYTES_MAX, MSG_DONTWAIT, &pipe);
	bool is_open = size >= (ssize_t)sizeof(uint64_t);

	if (pipe >= 0) {
		if (is_open && daemon == DAEMON_gossipd)
			find_serve(fd, slice(request.data, (size_t)size), pipe,
			    argc, argv);
		close(pipe);
	} else if (is_open) {
		char status = prepare(fd, daemon,
		    slice(request.data, (size_t)size), argc, argv, &copy, &why);

		is_open =
		    answer(fd, status, buf_slice(copy.size > 0 ? &copy : &why));
	}
	secret_wipe(&copy);
	buf_deinit(&request);
	buf_deinit(&why);
	return (is_open);
}

enum daemon_id
configuration_daemon_at(int fd)
{
	struct ucred peer;
	socklen_t size = sizeof(peer);
	enum daemon_id id = 0;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
		return (DAEMON_COUNT);
	while (id < DAEMON_COUNT && privsep_declared(id).uid != peer.uid)
		id++;
	return (id);
}

struct config *
configuration_reload(int argc, char **argv, struct buf *why)
{
	struct config *config;
	struct accepted a;

	accepted_open(&a, NULL, argc, argv);
	config = files_take(&a);
	buf_put_slice(why, a.refusal);
	logged = slice_hash(a.refusal);
	accepted_close(&a);
	return (config);
}

bool
configuration_has_grace(int argc, char **argv)
{
	struct buf ignored = { 0 };
	struct config *config;
	struct accepted a;
	bool has_grace;

	accepted_open(&a, NULL, argc, argv);
	config = accepted_keys(&a, a.files, &ignored);
	has_grace = config != NULL && config->keys.restart_grace.ns > 0;
	config_free(config);
	accepted_close(&a);
	buf_deinit(&ignored);
	return (has_grace);
}

void
configuration_forget(const char *run_dir)
{
	accepted_forget(run_dir);
}

static enum daemon_id
daemon_at(int fd, struct children *children)
{
	const struct child *child = NULL;
	struct ucred peer;
	socklen_t size = sizeof(peer);

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
	    peer.pid > 0)
		child = children_find(children, peer.pid);
	return (child != NULL ? child->id : DAEMON_COUNT);
}

void
configuration_serve(
    const struct configuration_server *s, struct children *children)
{
	struct epoll_event events[TURN_MAX];
	int count = epoll_wait(s->events, events, TURN_MAX, 0), i, fd;

	for (i = 0; i < count; i++) {
		fd = events[i].data.fd;
		if (fd != s->listener) {
			if (!configuration_answer(fd, daemon_at(fd, children),
				children->argc, children->argv))
				close(fd);
			continue;
		}
		fd = accept4(s->listener, NULL, NULL, SOCK_CLOEXEC);
		if (fd >= 0 && !watch(s, fd))
			close(fd);
	}
}
