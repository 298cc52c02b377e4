/* Declarations that the two files for the OpenAPI file share; see openapi.c. */
#ifndef MAN_OPENAPI_H
#define MAN_OPENAPI_H

#include "common/codec/type.h"

#define SCHEMAS_MAX 512
#define NO_SCHEMA   "\"description\":\"This file has no schema for it.\""

enum use { USE_BODY = 1, USE_ANSWER = 2 };

struct schema {
	const struct type *type;
	const char *name;
	struct slice entry_kind; /* of a configuration entry, or empty */
	unsigned uses;
};

struct openapi {
	struct arena arena;
	char **lines;	/* of man/http.in; they end with NULL */
	struct buf out; /* compact JSON */
	struct schema schemas[SCHEMAS_MAX];
	size_t schema_count;
};

/* Append JSON, after a comma if a value precedes it. */
void openapi_put(struct openapi *, const char *format, ...) PRINTF_LIKE(2, 3);
/* Append a member with this Markdown, of whose links only the words stay. */
void openapi_text_put(struct openapi *, const char *member, struct slice);
/* Append the schema of one JSON form of man/http.in, such as "[node]". */
void openapi_form_put(struct openapi *, struct slice form, enum use);
/* Append the member "schemas", with all types to which forms have referred. */
void openapi_schemas_put(struct openapi *);

#endif
