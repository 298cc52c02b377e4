/*
 * HIL, HashiCorp's interpolation language, for the templates of prepared
 * queries and the names of binding rules. This is the version of July 2016,
 * which Consul 1.8.7 uses.
 *
 *	text        plain text, with ${expression} inside; $${ stands for ${
 *	expression  a number, a name, a call, "text", (expression), -expression,
 *		    or two of them joined by + - * / %, which all have the same
 *		    precedence and associate to the left; adjacent texts are
 *		    concatenated
 *	functions   match(N), and HIL's internal ones, such as
 *		    __builtin_IntToString
 *
 * The result is always a text. Some templates crash Consul (a division by zero,
 * a text as the argument of match()). We refuse them or convert the value.
 *
 * Memory  nodes, values and their texts are lent by the arena or the template
 * Source  hashicorp/hil at 1e86c6b523c5: lang.y, lex.go, check_identifier.go,
 *	   check_types.go, eval.go, builtins.go; docs/consul/http.md 10
 */
#ifndef CATALOGD_HIL_H
#define CATALOGD_HIL_H

#include "common/codec/type.h"

/* The limit for nested expressions, since we walk the tree by recursion. HIL
 * has none. */
#define HIL_DEPTH_MAX 500

enum hil_kind {
	HIL_TEXT,
	HIL_INTEGER,
	HIL_FLOAT,
	HIL_VARIABLE,
	HIL_CALL,
	HIL_INDEX, /* variable[key]; the key is its child */
	HIL_ARITHMETIC,
	HIL_OUTPUT, /* its children, concatenated */
};

struct hil_node {
	enum hil_kind kind;
	int line, column;
	unsigned depth;
	struct slice text; /* the text or name */
	int64_t integer;
	double number;
	char sign;		/* + - * / % */
	struct hil_node *first; /* children */
	struct hil_node *last;
	struct hil_node *next; /* sibling */
};

/* The values of variables and of match(N); all lent. */
struct hil_scope {
	struct pair_list variables;
	const struct slice *groups; /* matches of the regular expression */
	size_t group_count;
};

/* ERR_INVALID, with "parse error: ..." in *why. */
enum err hil_parse(
    struct slice text, struct arena *, struct hil_node **root, struct buf *why);
/* ERR_INVALID, with HIL's error text in *why. */
enum err hil_eval(const struct hil_node *root, const struct hil_scope *,
    struct arena *, struct slice *out, struct buf *why);

/* Go's strconv.ParseInt(text, 0, 64) and ParseFloat(text, 64). They return
 * NULL, or Go's error text. */
const char *go_parse_int(struct slice text, int64_t *out);
const char *go_parse_float(struct slice text, double *out);

#endif
