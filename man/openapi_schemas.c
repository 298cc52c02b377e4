/*
 * JSON Schemas from the rows of structs, for the OpenAPI file. They say what
 * json_from_type() prints and json_to_type() reads.
 *
 * One schema serves a struct as a body and as an answer, so that a program can
 * write back what it has read. No field is therefore required.
 *
 * Tests  tests/system/http/openapi_test.py
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/codec/type_shape.h"
#include "common/model/mesh/entry_types.h"
#include "openapi.h"
#include "pages.h"

#define REFERENCE "\"$ref\":\"#/components/schemas/%s\""

/* --- The structs in use. --- */

/* Returns "ApiHealthCheck" for "api.HealthCheck", and "TcpRoute" for
 * "tcp_route". */
static const char *
name_of(struct openapi *o, const char *given, const char *suffix)
{
	char *name = arena_alloc(&o->arena, strlen(given) + strlen(suffix) + 1);
	size_t size = 0;

	for (const char *at = given; *at != '\0'; at++) {
		bool begins = at == given || !isalnum((unsigned char)at[-1]);

		if (isalnum((unsigned char)*at))
			name[size++] =
			    begins ? (char)toupper((unsigned char)*at) : *at;
	}
	memcpy(name + size, suffix, strlen(suffix) + 1);
	return (name);
}

static struct schema *
schema_find(struct openapi *o, const struct type *type)
{
	/* Go has two structs with this name; one is inside the other. */
	const char *name =
	    type == &coordinate_type ? "NodeCoordinate" : type->name;

	for (size_t i = 0; i < o->schema_count; i++)
		if (o->schemas[i].type == type)
			return (&o->schemas[i]);
	if (o->schema_count == SCHEMAS_MAX)
		mistake("too many schemas", type->name);
	o->schemas[o->schema_count] =
	    (struct schema){ .type = type, .name = name_of(o, name, "") };
	return (&o->schemas[o->schema_count++]);
}

/* Note a use of a struct, and of all structs inside it. */
static struct schema *
schema_use(struct openapi *o, const struct type *type, enum use use)
{
	const struct shape *shape = type_shape(type);
	struct schema *s = schema_find(o, type);

	if ((s->uses & use) != 0)
		return (s);
	s->uses |= use;
	for (size_t i = 0; i < shape->count; i++)
		if (shape->wire[i].is_in_json && shape->wire[i].type != NULL)
			schema_use(o, shape->wire[i].type, use);
	return (s);
}

static void
entries_use(struct openapi *o, enum use use)
{
	for (enum entry_kind kind = 0; kind < ENTRY_KIND_COUNT; kind++) {
		struct config_entry entry = { .kind = entry_kind_name(kind) };
		struct schema *s = schema_use(o, entry_face(&entry), use);

		s->entry_kind = entry.kind;
		s->name = name_of(o, s->type->name, "Entry");
	}
}

void
openapi_form_put(struct openapi *o, struct slice form, enum use use)
{
	openapi_put(o, "{");
	if (slice_ends_with(form, SLICE("?"))) {
		openapi_put(o, "\"anyOf\":[");
		openapi_form_put(o, slice_head(form, form.size - 1), use);
		openapi_put(o, "{\"type\":\"null\"}]");
	} else if (slice_is(form, "[]")) {
		openapi_put(
		    o, "\"type\":\"array\",\"items\":{},\"maxItems\":0");
	} else if (slice_is(form, "{}")) {
		openapi_put(o, "\"type\":\"object\",\"maxProperties\":0");
	} else if (form.size > 2 && strchr("[{", form.data[0]) != NULL) {
		openapi_put(o, "\"type\":%s:",
		    form.data[0] == '['
			? "\"array\",\"items\""
			: "\"object\",\"additionalProperties\"");
		openapi_form_put(
		    o, slice_tail(slice_head(form, form.size - 1), 1), use);
	} else if (slice_is(form, "boolean") || slice_is(form, "string")) {
		openapi_put(o, "\"type\":\"%.*s\"", SLICE_ARGS(form));
	} else if (slice_is(form, "unknown")) {
		openapi_put(o, NO_SCHEMA);
	} else if (slice_is(form, "config_entry")) {
		entries_use(o, use);
		openapi_put(o, REFERENCE, "ConfigEntry");
	} else {
		openapi_put(o, REFERENCE,
		    schema_use(o, http_type_find(form), use)->name);
	}
	openapi_put(o, "}");
}

/* --- Fields. --- */

struct value {
	enum kind kind;
	const struct slot *slot;
	unsigned uses; /* of the struct that has the field */
	bool may_be_null;
};

static void value_put(struct openapi *, struct value);

static void
type_put(struct openapi *o, const char *type, const char *format, bool or_null)
{
	if (or_null)
		openapi_put(o, "\"type\":[\"%s\",\"null\"]", type);
	else
		openapi_put(o, "\"type\":\"%s\"", type);
	if (format != NULL)
		openapi_put(o, "\"format\":\"%s\"", format);
}

/* A body may have a text or nanoseconds, and an answer has what its row says. */
static void
duration_put(struct openapi *o, struct value v)
{
	if ((v.slot->field->flags & JSON_DURATION_TEXT) != 0 ||
	    v.uses == USE_BODY) {
		type_put(o, "string", NULL, v.may_be_null);
		openapi_put(o, "\"examples\":[\"10s\"]");
		return;
	}
	openapi_put(o, "\"type\":[\"integer\"%s%s],\"format\":\"int64\"",
	    (v.uses & USE_BODY) != 0 ? ",\"string\"" : "",
	    v.may_be_null ? ",\"null\"" : "");
	openapi_put(o, "\"title\":\"Nanoseconds\"");
}

static void
struct_put(struct openapi *o, struct value v)
{
	const struct type *type = v.slot->type;

	if (type->is_bare) {
		v.slot = &type_shape(type)->wire[0];
		v.kind = v.slot->field->kind;
		value_put(o, v);
	} else if (v.may_be_null) {
		openapi_put(o,
		    "\"anyOf\":[{" REFERENCE "},{\"type\":\"null\"}]",
		    schema_find(o, type)->name);
	} else {
		openapi_put(o, REFERENCE, schema_find(o, type)->name);
	}
}

/* Even a list with JSON_EMPTY_LIST is null in the answers of some routes. */
static void
container_put(struct openapi *o, struct value v)
{
	bool is_list = kind_rows[v.kind].form == FORM_LIST;

	type_put(
	    o, is_list ? "array" : "object", NULL, (v.uses & USE_ANSWER) != 0);
	openapi_put(o, "\"%s\":{", is_list ? "items" : "additionalProperties");
	v.kind = kind_rows[v.kind].element;
	v.may_be_null = false;
	value_put(o, v);
	openapi_put(o, "}");
}

/* Append the members of the schema of a field or an element. */
static void
value_put(struct openapi *o, struct value v)
{
	switch (v.kind) {
	case KIND_BOOL:
		type_put(o, "boolean", NULL, v.may_be_null);
		break;
	case KIND_U64: /* Few generators know the format uint64. */
	case KIND_INT:
		type_put(o, "integer", "int64", v.may_be_null);
		break;
	case KIND_FLOAT:
		type_put(o, "number", "double", v.may_be_null);
		break;
	case KIND_STR:
		type_put(o, "string", NULL, v.may_be_null);
		break;
	case KIND_BYTES:
		type_put(o, "string", "byte", v.may_be_null);
		openapi_put(o, "\"contentEncoding\":\"base64\"");
		break;
	case KIND_TIME:
	case KIND_TIME_PTR:
		type_put(o, "string", "date-time", v.may_be_null);
		break;
	case KIND_DURATION:
		duration_put(o, v);
		break;
	case KIND_ANY:
	case KIND_MAP_MAP_ANY:
		openapi_put(o, NO_SCHEMA);
		break;
	case KIND_STRUCT:
	case KIND_PTR:
		struct_put(o, v);
		break;
	default:
		container_put(o, v);
	}
}

/* Returns the text of the field's `@field` line, or NULL. */
static const char *
field_text(struct openapi *o, const struct type *type, struct slice name)
{
	bool is_its_body = false;

	for (char **line = o->lines; *line != NULL; line++) {
		const char *rest = mark_rest(*line, "@body ");

		if (rest != NULL)
			is_its_body =
			    http_type_find(slice_of_text(rest)) == type;
		rest = is_its_body ? mark_rest(*line, "@field ") : NULL;
		if (rest != NULL && strcspn(rest, " ") == name.size &&
		    memcmp(rest, name.data, name.size) == 0)
			return (rest + name.size + 1);
	}
	return (NULL);
}

static void
field_put(struct openapi *o, const struct schema *s, const struct slot *slot)
{
	const struct field *f = slot->field;
	const char *text = field_text(o, s->type, field_name(f));
	bool has_nil = f->kind == KIND_PTR || f->kind == KIND_TIME_PTR ||
		       f->kind == KIND_BYTES;

	openapi_put(o, "\"%.*s\":{", SLICE_ARGS(field_name(f)));
	value_put(o, (struct value){ f->kind, slot, s->uses,
			 has_nil && (s->uses & USE_ANSWER) != 0 &&
			     (f->flags & JSON_OMITEMPTY) == 0 });
	if (s->entry_kind.size > 0 && slice_is(field_name(f), "Kind"))
		openapi_put(
		    o, "\"enum\":[\"%.*s\"]", SLICE_ARGS(s->entry_kind));
	if (text != NULL)
		openapi_text_put(o, "description", slice_of_text(text));
	openapi_put(o, "}");
}

/* --- Schemas. --- */

static void
schema_put(struct openapi *o, const struct schema *s)
{
	const struct shape *shape = type_shape(s->type);

	openapi_put(o, "\"%s\":{\"type\":\"object\"", s->name);
	if (s->entry_kind.size > 0)
		openapi_put(o, "\"required\":[\"Kind\"]");
	openapi_put(o, "\"properties\":{");
	for (size_t i = 0; i < shape->count; i++)
		if (shape->wire[shape->declared[i]].is_in_json)
			field_put(o, s, &shape->wire[shape->declared[i]]);
	openapi_put(o, "}}");
}

static void
config_entry_put(struct openapi *o)
{
	const struct schema *end = o->schemas + o->schema_count;

	openapi_put(o, "\"ConfigEntry\":{\"oneOf\":[");
	for (const struct schema *s = o->schemas; s < end; s++)
		if (s->entry_kind.size > 0)
			openapi_put(o, "{" REFERENCE "}", s->name);
	openapi_put(o, "],\"discriminator\":{\"propertyName\":\"Kind\"");
	openapi_put(o, "\"mapping\":{");
	for (const struct schema *s = o->schemas; s < end; s++)
		if (s->entry_kind.size > 0)
			openapi_put(o, "\"%.*s\":\"#/components/schemas/%s\"",
			    SLICE_ARGS(s->entry_kind), s->name);
	openapi_put(o, "}}}");
}

static int
schema_compare(const void *a, const void *b)
{
	const struct schema *left = a, *right = b;

	return (strcmp(left->name, right->name));
}

void
openapi_schemas_put(struct openapi *o)
{
	qsort(o->schemas, o->schema_count, sizeof(*o->schemas), schema_compare);
	openapi_put(o, "\"schemas\":{");
	openapi_put(o, "\"Flag\":{\"type\":\"string\",\"enum\":[\"true\"]");
	openapi_text_put(o, "description",
	    SLICE("Leave a flag out to turn it off. Most flags count as set "
		  "with any value, even with `false`."));
	openapi_put(o, "}");
	config_entry_put(o);
	for (size_t i = 0; i < o->schema_count; i++) {
		const struct schema *s = &o->schemas[i];

		if (i > 0 && schema_compare(s - 1, s) == 0)
			mistake("two structs have one name", s->name);
		if (!s->type->is_bare)
			schema_put(o, s);
	}
	openapi_put(o, "}");
}
