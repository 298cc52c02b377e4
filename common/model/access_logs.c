/* Checks the settings of access logs; see access_logs.h. */
#include "access_logs.h"
#include "common/codec/json.h"

#define TEXT_BYTES_MAX 16384

static bool
is_object(struct slice text)
{
	struct arena arena = { 0 };
	char why[JSON_WHY_MAX];
	struct json *json;
	bool is = json_parse_all(text, &arena, &json, why) == ERR_OK &&
		  json->kind == JSON_OBJECT && json->count > 0;

	arena_deinit(&arena);
	return (is);
}

const char *
access_logs_mistake(const struct access_logs *l)
{
	bool is_file;

	if (l == NULL)
		return (NULL);
	is_file = slice_is(l->type, "file");
	if (!is_file && l->type.size > 0 && !slice_is(l->type, "stdout") &&
	    !slice_is(l->type, "stderr"))
		return ("AccessLogs.Type must be 'stdout', 'stderr' or 'file'");
	if (is_file != (l->path.size > 0))
		return ("AccessLogs needs a Path for the Type 'file', and for "
			"no other");
	if (l->json_format.size > 0 && l->text_format.size > 0)
		return (
		    "AccessLogs cannot have both JSONFormat and TextFormat");
	if (l->path.size + l->json_format.size + l->text_format.size >
	    TEXT_BYTES_MAX)
		return ("AccessLogs has more than 16 KiB of path and format");
	if (l->json_format.size > 0 && !is_object(l->json_format))
		return (
		    "AccessLogs.JSONFormat must be a JSON object with members");
	return (NULL);
}

struct access_logs *
access_logs_or_null(struct access_logs *l)
{
	static const struct access_logs none;

	return (
	    l != NULL && type_equal(&access_logs_type, l, &none) ? NULL : l);
}
