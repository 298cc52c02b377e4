/* Standard input and variables for a change; see change_input.h. */
#include <assert.h>

#include "change_input.h"
#include "common/codec/json.h"

#define VALUE_BYTES_MAX 8192
#define VARIABLE_COUNT	COUNT_OF(variables)

/* clang-format off */
static const struct {
	const char *name;
	const char *parent; /* NULL: the change itself */
	const char *field;
} variables[] = {
	{ "CONSUL_INDEX",      NULL,  "Index" },
	{ "CONSUL_KIND",       NULL,  "Kind" },
	{ "CONSUL_ACTION",     NULL,  "Action" },
	{ "CONSUL_KEY",        NULL,  "Key" },
	{ "CONSUL_NODE",       NULL,  "Node" },
	{ "CONSUL_SERVICE",    NULL,  "Service" },
	{ "CONSUL_SERVICE_ID", NULL,  "ServiceID" },
	{ "CONSUL_CHECK_ID",   NULL,  "CheckID" },
	{ "CONSUL_ID",         NULL,  "ID" },
	{ "CONSUL_NAME",       NULL,  "Name" },
	{ "CONSUL_STATUS",     "New", "Status" },
	{ "CONSUL_OLD_STATUS", "Old", "Status" },
};
/* clang-format on */

/* Returns an empty text for what an environment cannot hold: a name cut at a
 * NUL would be that of another thing, and a huge one would fail execve(). */
static struct slice
value_of(const struct json *json, const char *parent, const char *field)
{
	if (parent != NULL)
		json = json_get(json, parent);
	json = json_get(json, field);
	if (json == NULL || json->text.size == 0 ||
	    json->text.size > VALUE_BYTES_MAX ||
	    slice_find(json->text, '\0', 0) != SIZE_MAX)
		return (SLICE(""));
	return (json->text);
}

static struct slice
last_line(struct slice lines)
{
	size_t start = lines.size - 1;

	while (start > 0 && lines.data[start - 1] != '\n')
		start--;
	return (slice_tail(lines, start));
}

struct change_input
change_input_next(struct slice lines, bool is_batch, struct arena *arena)
{
	struct slice *items =
	    arena_array(arena, VARIABLE_COUNT, sizeof(*items));
	char why[JSON_WHY_MAX];
	struct json *change;

	assert(slice_ends_with(lines, SLICE("\n")));
	if (!is_batch)
		lines = slice_head(lines, slice_find(lines, '\n', 0) + 1);
	if (json_parse_all(last_line(lines), arena, &change, why) != ERR_OK)
		change = NULL;
	for (size_t i = 0; i < VARIABLE_COUNT; i++) {
		struct slice value =
		    value_of(change, variables[i].parent, variables[i].field);

		items[i] = arena_printf(
		    arena, "%s=%.*s", variables[i].name, SLICE_ARGS(value));
	}
	return ((struct change_input){
	    .lines = lines,
	    .index = value_of(change, NULL, "Index"),
	    .variables = { .items = items, .count = VARIABLE_COUNT },
	});
}
