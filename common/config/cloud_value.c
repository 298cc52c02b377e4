/* The rules for the values of cloud auto-join; see cloud_value.h. */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cloud_value.h"
#include "common/base/host_port.h"

#define REGION_BYTES_MAX 32
#define LABEL_BYTES_MAX	 63 /* in a name of DNS */
#define SMALL_NAME	 "abcdefghijklmnopqrstuvwxyz0123456789-"

static bool
has_only(const char *text, const char *allowed)
{
	return (text[0] != '\0' && text[strspn(text, allowed)] == '\0');
}

bool
cloud_value_is_region(const char *text)
{
	return (has_only(text, SMALL_NAME) && strlen(text) <= REGION_BYTES_MAX);
}

bool
cloud_value_is_namespace(const char *text)
{
	return (has_only(text, SMALL_NAME));
}

bool
cloud_value_is_url(const char *text)
{
	return (strncmp(text, "https://", 8) == 0 ||
		strncmp(text, "http://", 7) == 0);
}

bool
cloud_value_resolver(
    const char *text, struct sockaddr_in *v4, struct sockaddr_in6 *v6)
{
	struct slice whole = slice_of_text(text);
	struct host_and_port parts;
	char host[INET6_ADDRSTRLEN], *end;
	unsigned long port;

	if (!host_port_split(whole, &parts) || parts.fault != NULL)
		parts = (struct host_and_port){ .host = whole,
			.port = SLICE("53") };
	/* The port is the end of its text, so a NUL follows it. */
	port = strtoul((const char *)parts.port.data, &end, 10);
	if (*end != '\0' || port == 0 || port > UINT16_MAX ||
	    parts.host.size >= sizeof(host))
		return (false);
	snprintf(host, sizeof(host), "%.*s", SLICE_ARGS(parts.host));
	*v4 = (struct sockaddr_in){ .sin_family = AF_UNSPEC,
		.sin_port = htons(port) };
	*v6 = (struct sockaddr_in6){ .sin6_family = AF_INET6,
		.sin6_port = htons(port) };
	if (inet_pton(AF_INET6, host, &v6->sin6_addr) == 1)
		return (true);
	v4->sin_family = AF_INET;
	return (inet_pton(AF_INET, host, &v4->sin_addr) == 1);
}

static bool
is_resolver(const char *text)
{
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;

	return (cloud_value_resolver(text, &v4, &v6));
}

static bool
is_domain(const char *text)
{
	while (*text != '\0') {
		size_t size = strcspn(text, ".");

		if (size == 0 || size > LABEL_BYTES_MAX)
			return (false);
		text += size + (text[size] == '.');
	}
	return (true);
}

/* The finder puts the underscore before `service` and `proto`. */
static bool
is_bare_label(const char *text)
{
	return (text[0] != '_' && is_domain(text));
}

/* clang-format off */
static const struct {
	const char *key;
	bool (*is_good)(const char *);
	const char *doubt;
} rules[] = {
	{ "container_endpoint", cloud_value_is_url,       "must begin with https:// or http://" },
	{ "domain",             is_domain,                "is not a valid DNS name" },
	{ "endpoint",           cloud_value_is_url,       "must begin with https:// or http://" },
	{ "namespace",          cloud_value_is_namespace, "may contain only a-z, 0-9 and -" },
	{ "proto",              is_bare_label,            "must be a name without a leading underscore, such as tcp" },
	{ "region",             cloud_value_is_region,    "must be the name of a region, such as eu-west-1" },
	{ "resolver",           is_resolver,              "must be IP, IP:PORT or [IP]:PORT" },
	{ "service",            is_bare_label,            "must be a name without a leading underscore, such as consul" },
};
/* clang-format on */

/* Returns a habit from shells or other formats that a value shows, or NULL. */
static const char *
habit_of(const char *value)
{
	char last = value[strlen(value) - 1];

	if (value[0] == '$' || strstr(value, "${") != NULL ||
	    strstr(value, "$(") != NULL || strstr(value, "{{") != NULL)
		return ("contains a variable or a template, which will not be "
			"expanded");
	if (last == ',')
		return ("ends with a comma; separate the key=value pairs with "
			"spaces only");
	if (value[0] == '\'' || last == '\'')
		return ("contains single quotes, which are treated as part of "
			"the value; use double quotes instead");
	return (NULL);
}

const char *
cloud_value_doubt(const char *key, const char *value)
{
	const char *doubt;

	if (value[0] == '\0')
		return (NULL);
	if ((doubt = habit_of(value)) != NULL)
		return (doubt);
	for (size_t i = 0; i < COUNT_OF(rules); i++)
		if (strcmp(rules[i].key, key) == 0 && !rules[i].is_good(value))
			return (rules[i].doubt);
	return (NULL);
}
