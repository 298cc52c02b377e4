/*
 * Functions of address templates: those of go-sockaddr, and the ones that Go's
 * templates have themselves.
 *
 * Source  hashicorp/go-sockaddr, template/template.go; Go's text/template
 */
#ifndef COMMON_CONFIG_TEMPLATE_FUNCTIONS_H
#define COMMON_CONFIG_TEMPLATE_FUNCTIONS_H

#include "common/base/arena.h"
#include "config_interfaces.h"

enum value_kind {
	VALUE_BOOL,
	VALUE_NUMBER,
	VALUE_TEXT,
	VALUE_LIST,	 /* of interfaces */
	VALUE_INTERFACE, /* an element of a list */
	VALUE_ADDRESS,	 /* an interface's address and network size */
	VALUE_RECORD, /* fields; `text` is the name of its type, with a NUL */
};

struct value {
	enum value_kind kind;
	int64_t number; /* or bool */
	struct slice text;
	const struct interface_list *list;
	const struct interface *one;
	const struct value_field *fields; /* end with one without a name */
};

struct value_field {
	const char *name;
	struct value value;
};

struct template_call {
	struct arena *arena; /* for the result */
	const struct value *arguments;
	size_t count;
	struct value *result;
	struct buf *why;
};

struct template_function {
	const char *name;
	enum err (*call)(struct template_call *);
	/* What each argument must be: s text, i number, u number from 0, l
	 * list, a anything; a last * stands for any number of them. */
	const char *arguments;
};

/* Returns NULL if no function has this name. */
const struct template_function *template_function_find(struct slice name);

void value_put(struct buf *, const struct value *);
bool value_is_true(const struct value *);     /* for `if`: not empty, not 0 */
const char *value_type(const struct value *); /* Go's name */
/* Replaces a value by its field or method. Returns false if it has none of this
 * name. */
bool value_field(struct value *, struct slice name, struct arena *);

#endif
