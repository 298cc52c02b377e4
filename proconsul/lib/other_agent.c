/* Names the agent of another machine; see other_agent.h. */
#include <ifaddrs.h>
#include <netdb.h>

#include "client_target.h"
#include "common/base/ip.h"
#include "doc.h"
#include "other_agent.h"

#define NAME_WAIT SECONDS(2)

static bool
is_own(struct ip ip, const struct ifaddrs *interfaces)
{
	if (ip_is_loopback(ip))
		return (true);
	for (const struct ifaddrs *i = interfaces; i != NULL; i = i->ifa_next) {
		struct ip own;

		if (i->ifa_addr == NULL)
			continue;
		own = ip_of_socket(i->ifa_addr);
		if (slice_equal(
			slice(own.bytes, own.size), slice(ip.bytes, ip.size)))
			return (true);
	}
	return (false);
}

enum whereabouts { HOST_UNKNOWN, HOST_HERE, HOST_ELSEWHERE };

/* A host is elsewhere if any of its addresses is not this machine's, since a
 * request may go to any of them. */
static enum whereabouts
host_locate(const char *host)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	struct ifaddrs *interfaces;
	struct addrinfo *all;
	bool has_other = false;

	if (getaddrinfo(host, NULL, &hints, &all) != 0)
		return (HOST_UNKNOWN);
	if (getifaddrs(&interfaces) != 0)
		interfaces = NULL;
	for (const struct addrinfo *a = all; a != NULL; a = a->ai_next)
		if (!is_own(ip_unmap(ip_of_socket(a->ai_addr)), interfaces))
			has_other = true;
	if (interfaces != NULL)
		freeifaddrs(interfaces);
	freeaddrinfo(all);
	return (has_other ? HOST_ELSEWHERE : HOST_HERE);
}

bool
other_agent_is_own_host(const char *host)
{
	return (host_locate(host) == HOST_HERE);
}

/* If the look-up fails, the request reports that. */
bool
other_agent_is_elsewhere(struct run *run)
{
	const struct client_target *target = client_target_of(run->client);
	struct slice host = slice_trim(host_without_port(target->host), "[]");

	return (target->unix_path == NULL && !ip_is_loopback_host(host) &&
		host_locate(arena_text(&run->arena, host)) == HOST_ELSEWHERE);
}

/* Returns the agent's node name, or "" if it does not tell. */
static const char *
name_ask(struct run *run)
{
	const struct json *self;

	client_set_timeout(run->client, NAME_WAIT);
	self = doc_get(run, "/v1/agent/self");
	client_set_timeout(run->client, (struct duration){});
	buf_reset(&run->why);
	return (doc_text(run, json_get(self, "Config"), "NodeName"));
}

static void
note_print(const struct run *run, const char *name)
{
	say_error("Note: this command acts on the agent %s%sat %s, which is "
		  "not on this machine.",
	    name, *name != '\0' ? " " : "",
	    client_target_of(run->client)->host);
}

void
other_agent_note(struct run *run)
{
	if (other_agent_is_elsewhere(run))
		note_print(run, "");
}

void
other_agent_note_named(struct run *run)
{
	if (other_agent_is_elsewhere(run))
		note_print(run, name_ask(run));
}
