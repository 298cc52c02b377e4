/*
 * Builds a message of Envoy's API as a tree, in the form that the message has
 * in JSON. The same functions can therefore edit our own resources and those
 * that users write as JSON. encode.h turns a tree into Protocol Buffers.
 *
 * Paths   "address.socket_address.port_value" names a member of a member.
 *         Missing ones are made, and "" is the tree itself. "filters[]" appends
 *         a new element to that list
 * Memory  nodes are in the arena of their root; paths and texts are lent
 */
#ifndef HTTPD_XDS_ENCODING_TREE_H
#define HTTPD_XDS_ENCODING_TREE_H

#include "common/codec/json.h"

struct tree {
	struct arena *arena; /* lent */
	enum json_kind kind;
	bool is_encoded;   /* `text` is the message as Protocol Buffers */
	struct slice key;  /* if the parent is an object */
	struct slice text; /* of a string, number or boolean */
	struct tree *first, *last, *next;
};

struct tree *tree_new(struct arena *); /* an empty object */
struct tree *tree_of_json(struct arena *, const struct json *);
/* Add a member or an element of some JSON, under the same key. */
void tree_append_json(struct tree *, const struct json *);
/* Returns whether the key is the name of this field, or its camel case. */
bool tree_key_is(struct slice key, struct slice field);
/* Returns the member for this field, or NULL. */
struct tree *tree_find(const struct tree *, struct slice field);

/* Returns the object at this path. tree_clear() also empties it. */
struct tree *tree_at(struct tree *, const char *path);
struct tree *tree_clear(struct tree *, const char *path);
/* Returns the member with this key, and adds it if it is missing. Unlike a
 * path, the key may contain dots. */
struct tree *tree_member(struct tree *, struct slice key);
/* Returns a new first element of the list at this path. */
struct tree *tree_prepend(struct tree *, const char *path);

void tree_text(struct tree *, const char *path, struct slice);
/* Put in a message that encode() has written. It cannot be edited. */
void tree_encoded(struct tree *, const char *path, struct slice);
void tree_word(struct tree *, const char *path, const char *);
/* Numbers are cut to 32 bits without a sign, as Consul does. */
void tree_number(struct tree *, const char *path, int64_t);
void tree_bool(struct tree *, const char *path, bool);
void tree_duration(struct tree *, const char *path, struct duration);

#endif
