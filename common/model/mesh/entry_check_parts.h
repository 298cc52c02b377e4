/* What the files entry_check*.c share. */
#ifndef COMMON_ENTRY_CHECK_PARTS_H
#define COMMON_ENTRY_CHECK_PARTS_H

#include "entry_types.h"
#include "entry_words.h"

struct checker {
	const struct config_entry *entry;
	struct arena *arena;
	struct slice_list subsets; /* the names, sorted */
	struct slice mistake;	   /* the first one */
	size_t pattern_cost;	   /* of all patterns so far */
};

/* Report a mistake unless the condition holds. The text is printf's. */
#define REQUIRE(c, condition, ...)                                            \
	do {                                                                  \
		if ((c)->mistake.size == 0 && !(condition))                   \
			(c)->mistake = arena_printf((c)->arena, __VA_ARGS__); \
	} while (0)
#define QUOTED(c, text) entry_quote((c)->arena, text)

#define PARAMETER_BYTES_MAX 1024 /* of a name; Envoy's limit */
#define TARGET_BYTES_MAX    192	 /* an SNI adds at least 63 to a name */

#define AT(c, ...) arena_text((c)->arena, arena_printf((c)->arena, __VA_ARGS__))
/* Loops over the positions of a list, until there is a mistake. */
#define FOR_EACH(c, i, list) \
	for (size_t i = 0; i < (list).count && !given((c)->mistake); i++)

static inline int
given(struct slice text)
{
	return (text.size > 0);
}

static inline struct slice *
keys_new(struct checker *c, size_t count)
{
	return (arena_array(c->arena, count, sizeof(struct slice)));
}

/* Returns the position of the first key that an earlier one equals, or
 * `count`. */
size_t checker_first_repeat(
    struct checker *, const struct slice *keys, size_t count);
/* `at` is the path to the field, with its last dot. */
void range_check(struct checker *, const char *at, const char *field,
    int64_t number, int64_t most);
/* An empty pattern passes. */
void checker_regex(
    struct checker *, const char *at, const char *field, struct slice);
void checker_limits(
    struct checker *, const char *at, const struct upstream_limits *);
void checker_host(struct checker *, struct slice host, bool has_tls);
void checker_api_gateway(struct checker *, const struct config_entry *);
void checker_http_route(struct checker *, const struct config_entry *);
void checker_tcp_route(struct checker *, const struct config_entry *);
void checker_inline_certificate(struct checker *, const struct config_entry *);
void checker_file_certificate(struct checker *, const struct config_entry *);
void checker_intentions(struct checker *, const struct config_entry *);
void checker_envoy(struct checker *, const struct config_entry *);

#endif
