/* Keys whose capability is not built yet; see config_refuse.h. */
#include <stdlib.h>
#include <string.h>

#include "config_blame.h"
#include "config_refuse.h"
#include "config_tree.h"

/* Which values of a key ask for the missing capability. */
enum when {
	IF_TRUE,
	IF_GIVEN, /* and not empty */
	IF_ONE_OR_TWO,
};

static const struct {
	const char *key;
	enum when when;
	const char *capability;
} refused[] = {
	{ "auto_config.authorization.enabled", IF_TRUE,
	    "automatic agent configuration (auto_config)" },
	{ "auto_config.enabled", IF_TRUE,
	    "automatic agent configuration (auto_config)" },
	{ "connect.enable_mesh_gateway_wan_federation", IF_TRUE,
	    "federation through mesh gateways" },
	{ "primary_gateways", IF_GIVEN, "federation through mesh gateways" },
	{ "raft_protocol", IF_ONE_OR_TWO,
	    "a Raft protocol version older than 3" },
	{ "telemetry.circonus_api_token", IF_GIVEN, "Circonus" },
	{ "telemetry.circonus_submission_url", IF_GIVEN, "Circonus" },
};

static double
number_of(const struct json *value)
{
	char text[32] = "";

	if (value->kind == JSON_NUMBER && value->text.size < sizeof(text))
		snprintf(text, sizeof(text), "%.*s", SLICE_ARGS(value->text));
	return (strtod(text, NULL));
}

static bool
asks(const struct json *value, enum when when)
{
	switch (when) {
	case IF_TRUE:
		return (value->kind == JSON_BOOL && value->boolean);
	case IF_GIVEN:
		return (value->kind == JSON_STRING ? value->text.size > 0
						   : value->count > 0);
	case IF_ONE_OR_TWO:
		return (number_of(value) == 1 || number_of(value) == 2);
	}
	return (false);
}

enum err
config_refuse(struct config_sources *s, struct buf *why)
{
	const struct json *value;
	size_t i;

	for (i = 0; i < COUNT_OF(refused); i++) {
		value = config_tree_find(s->set, refused[i].key);
		if (value == NULL || !asks(value, refused[i].when))
			continue;
		return (CONFIG_FAIL(s, why, refused[i].key, "Remove it.",
		    "%s is not supported by proconsul yet: it asks for %s",
		    refused[i].key, refused[i].capability));
	}
	return (ERR_OK);
}

const char *
config_refused_key(size_t index)
{
	return (index < COUNT_OF(refused) ? refused[index].key : NULL);
}
