/* Parses the lists of agents of `tls init`; see tls_agents.h. */
#include "common/base/ip.h"
#include "tls_agents.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

/* RFC 1035, 2.3.4 */
#define HOST_LABEL_BYTES_MAX 63
#define HOST_TEXT_BYTES_MAX  253

bool
is_host_name(const char *text)
{
	size_t label = 0;

	if (*text == '-' || strlen(text) > HOST_TEXT_BYTES_MAX)
		return (false);
	for (; *text != '\0'; text++) {
		if (*text == '.' && label > 0)
			label = 0;
		else if ((!isalnum((unsigned char)*text) &&
			     strchr("-_", *text) == NULL) ||
			 ++label > HOST_LABEL_BYTES_MAX)
			return (false);
	}
	return (label > 0);
}

/* Whether a certificate for this name passes for that of a server. */
static bool
is_server_name(const char *name, const char *domain)
{
	const char *dot;

	if (strncasecmp(name, "server.", strlen("server.")) != 0)
		return (false);
	dot = strchr(name + strlen("server."), '.');
	return (dot != NULL && strcasecmp(dot + 1, domain) == 0);
}

static enum err
refuse(const char *text, const char *fault, struct buf *why)
{
	buf_put_quoted(why, slice_of_text(text));
	return (FAIL(why, ERR_INVALID, " %s", fault));
}

static enum err
name_check(const struct order *order, const char *name, struct buf *why)
{
	if (!is_host_name(name))
		return (refuse(name,
		    "is not a valid name: use letters, digits, \"-\", \"_\" "
		    "and dots",
		    why));
	if (order->holder != HOLDER_SERVER &&
	    is_server_name(name, order->domain))
		return (refuse(name,
		    "would let a client agent impersonate a server, because "
		    "the name is reserved for servers",
		    why));
	return (ERR_OK);
}

static enum err
host_add(
    struct order *order, const char *host, struct arena *arena, struct buf *why)
{
	if (ip_is_valid(slice_of_text(host))) {
		flag_list_add(&order->addresses, host, arena);
		return (ERR_OK);
	}
	if (host[strspn(host, "0123456789.")] == '\0' ||
	    strchr(host, ':') != NULL)
		return (refuse(host, "is not an IP address", why));
	flag_list_add(&order->names, host, arena);
	return (name_check(order, host, why));
}

static enum err
datacenter_set(
    struct order *order, const char *name, struct arena *arena, struct buf *why)
{
	char *lower = arena_text(arena, slice_of_text(name));

	if (!is_host_name(name) || strchr(name, '.') != NULL)
		return (refuse(name,
		    "is not a valid datacenter name: use only [a-z0-9-_]",
		    why));
	/* Agents spell their datacenter in lower case. */
	for (char *p = lower; *p != '\0'; p++)
		*p = (char)tolower((unsigned char)*p);
	order->datacenter = lower;
	return (ERR_OK);
}

static enum err
agent_parse(
    char *text, struct named_agent *agent, struct arena *arena, struct buf *why)
{
	struct order *order = &agent->order;
	const char *datacenter = order->datacenter;
	char *node = strsep(&text, "@");
	enum err err;

	if (strchr(node, '/') != NULL)
		datacenter = strsep(&node, "/");
	if (datacenter_set(order, datacenter, arena, why) != ERR_OK)
		return (ERR_INVALID);
	agent->node = node;
	err = name_check(order, node, why);
	if (ip_is_valid(slice_of_text(node)))
		flag_list_add(&order->addresses, node, arena);
	else
		order->optional_name = node;
	while (err == ERR_OK && text != NULL)
		err = host_add(order, strsep(&text, "@"), arena, why);
	return (err);
}

static enum err
agent_append(
    struct named_agent **at, struct named_agent *agent, struct buf *why)
{
	for (; *at != NULL; at = &(*at)->next) {
		if (strcasecmp((*at)->node, agent->node) == 0 &&
		    strcmp((*at)->order.datacenter, agent->order.datacenter) ==
			0)
			return (refuse(
			    agent->node, "is listed more than once", why));
	}
	*at = agent;
	return (ERR_OK);
}

enum err
named_agents_parse(const char *list, const struct order *common,
    struct arena *arena, struct named_agent **first, struct buf *why)
{
	char *rest = arena_text(arena, slice_of_text(list));
	bool is_empty = true;

	while (rest != NULL) {
		/* Blanks and lines separate too, for -client="$(cat hosts)". */
		char *text = strsep(&rest, ", \t\r\n");
		struct named_agent *agent;

		if (*text == '\0')
			continue;
		is_empty = false;
		agent = arena_alloc(arena, sizeof(*agent));
		agent->order = *common;
		if (agent_parse(text, agent, arena, why) != ERR_OK ||
		    agent_append(first, agent, why) != ERR_OK)
			return (ERR_INVALID);
	}
	return (
	    is_empty ? refuse(list, "contains no agent name", why) : ERR_OK);
}
