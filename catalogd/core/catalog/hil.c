/*
 * Evaluating a parsed template; see hil.h.
 *
 * Tests  tests/catalogd/query_template_test.c
 */
#include <assert.h>
#include <math.h>
#include <string.h>

#include "common/base/decimal.h"
#include "hil.h"

#define INTEGER_END 9223372036854775808.0 /* 2^63 */

enum hil_type {
	TYPE_ANY_TEXT,
	TYPE_INTEGER,
	TYPE_NUMBER,
};

struct value {
	enum hil_type type;
	struct slice text;
	int64_t integer;
	double number;
};

struct eval {
	const struct hil_scope *scope;
	struct arena *arena;
	struct buf *why;
};

/* --- Functions. --- */

struct function {
	const char *name;
	size_t argument_count;
	bool is_variadic;
	bool is_closed; /* calls are refused, because they crash Consul */
	enum hil_type argument;
	enum hil_type result;
};

static const struct function functions[] = {
	{ "match", 1, false, false, TYPE_INTEGER, TYPE_ANY_TEXT },
	{ "__builtin_FloatToInt", 1, false, false, TYPE_NUMBER, TYPE_INTEGER },
	{ "__builtin_FloatToString", 1, false, false, TYPE_NUMBER,
	    TYPE_ANY_TEXT },
	{ "__builtin_IntToFloat", 1, false, false, TYPE_INTEGER, TYPE_NUMBER },
	{ "__builtin_IntToString", 1, false, false, TYPE_INTEGER,
	    TYPE_ANY_TEXT },
	{ "__builtin_StringToFloat", 1, false, false, TYPE_ANY_TEXT,
	    TYPE_NUMBER },
	{ "__builtin_StringToInt", 1, false, true, TYPE_INTEGER,
	    TYPE_ANY_TEXT },
	{ "__builtin_IntMath", 1, true, true, TYPE_INTEGER, TYPE_INTEGER },
	{ "__builtin_FloatMath", 1, true, true, TYPE_INTEGER, TYPE_NUMBER },
};

static const struct function *
function_find(struct slice name)
{
	for (size_t i = 0; i < COUNT_OF(functions); i++)
		if (slice_is(name, functions[i].name))
			return (&functions[i]);
	return (NULL);
}

static const struct slice *
variable_find(const struct hil_scope *scope, struct slice name)
{
	const struct pair *variables = scope->variables.items;

	for (size_t i = 0; i < scope->variables.count; i++)
		if (slice_equal(name, variables[i].key))
			return (&variables[i].value);
	return (NULL);
}

/* --- First pass: names (check_identifier.go), children first. --- */

static bool
call_is_known(struct eval *e, const struct hil_node *node)
{
	const struct function *function = function_find(node->text);
	size_t count = 0;

	for (const struct hil_node *a = node->first; a != NULL; a = a->next)
		count++;
	if (function == NULL)
		buf_printf(e->why, "%d:%d: unknown function called: %.*s",
		    node->line, node->column, SLICE_ARGS(node->text));
	else if (count < function->argument_count ||
		 (count > function->argument_count && !function->is_variadic))
		buf_printf(e->why, "%d:%d: %s: expected %zu arguments, got %zu",
		    node->line, node->column, function->name,
		    function->argument_count, count);
	else if (function->is_closed)
		buf_printf(e->why, "%d:%d: %s may not be called", node->line,
		    node->column, function->name);
	else
		return (true);
	return (false);
}

static bool
names_are_known(struct eval *e, const struct hil_node *node)
{
	if (node->kind == HIL_INDEX) /* HIL does not check its key here */
		return (true);
	for (const struct hil_node *c = node->first; c != NULL; c = c->next)
		if (!names_are_known(e, c))
			return (false);
	if (node->kind == HIL_CALL)
		return (call_is_known(e, node));
	if (node->kind != HIL_VARIABLE ||
	    variable_find(e->scope, node->text) != NULL)
		return (true);
	return (FAIL(e->why, false, "%d:%d: unknown variable accessed: %.*s",
	    node->line, node->column, SLICE_ARGS(node->text)));
}

/* --- Second pass: types (check_types.go). --- */

#define NO_INDEX "invalid index operation into non-indexable type: TypeString"

/* Returns true, with the reason in e->why, if the key in variable[key] has no
 * valid type. */
static bool
key_is_wrong(struct eval *e, const struct hil_node *key)
{
	if (key->kind == HIL_CALL && function_find(key->text) == NULL) {
		buf_printf(
		    e->why, "unknown function: %.*s", SLICE_ARGS(key->text));
		return (true);
	}
	if (key->kind == HIL_VARIABLE || key->kind == HIL_INDEX) {
		if (variable_find(e->scope, key->text) == NULL)
			buf_printf(e->why,
			    key->kind == HIL_INDEX
				? "unknown variable accessed: %.*s"
				: "unknown variable: %.*s",
			    SLICE_ARGS(key->text));
		else if (key->kind == HIL_INDEX)
			buf_put_text(e->why, NO_INDEX);
		return (e->why->size > 0);
	}
	if (key->kind != HIL_OUTPUT)
		return (false);
	for (const struct hil_node *c = key->first; c != NULL; c = c->next)
		if (key_is_wrong(e, c))
			return (true);
	return (false);
}

/* variable[key] is always an error, because all variables are texts. */
static bool
index_refuse(struct eval *e, const struct hil_node *node)
{
	struct buf prefix = {};

	if (variable_find(e->scope, node->text) == NULL)
		buf_printf(e->why, "unknown variable accessed: %.*s",
		    SLICE_ARGS(node->text));
	else if (!key_is_wrong(e, node->first))
		buf_put_text(e->why, NO_INDEX);
	buf_printf(
	    &prefix, "At column %d, line %d: ", node->column, node->line);
	buf_put_slice(&prefix, buf_slice(e->why));
	buf_reset(e->why);
	buf_put_slice(e->why, buf_slice(&prefix));
	buf_deinit(&prefix);
	return (false);
}

/* Arithmetic has the type of its first operand that is a number. */
static enum hil_type
type_of(const struct hil_node *node)
{
	switch (node->kind) {
	case HIL_INTEGER:
		return (TYPE_INTEGER);
	case HIL_FLOAT:
		return (TYPE_NUMBER);
	case HIL_CALL:
		return (function_find(node->text)->result);
	case HIL_ARITHMETIC:
		for (const struct hil_node *c = node->first; c != NULL;
		    c = c->next)
			if (type_of(c) != TYPE_ANY_TEXT)
				return (type_of(c));
		return (TYPE_INTEGER);
	default:
		return (TYPE_ANY_TEXT);
	}
}

static bool
types_are_right(struct eval *e, const struct hil_node *node)
{
	if (node->kind == HIL_INDEX)
		return (index_refuse(e, node));
	for (const struct hil_node *c = node->first; c != NULL; c = c->next)
		if (!types_are_right(e, c))
			return (false);
	if (node->kind != HIL_ARITHMETIC || node->sign != '%' ||
	    type_of(node) != TYPE_NUMBER)
		return (true);
	return (FAIL(e->why, false,
	    "At column %d, line %d: modulo cannot be used with floats",
	    node->column, node->line));
}

/* --- Third pass: values (eval.go, builtins.go). --- */

static bool eval(struct eval *, const struct hil_node *, struct value *);

/* Numbers out of range become INT64_MIN, as in Go on amd64. */
static int64_t
truncate(double number)
{
	if (number >= -INTEGER_END && number < INTEGER_END)
		return ((int64_t)number);
	return (INT64_MIN);
}

static bool
conversion_fail(struct eval *e, const char *function, const char *parser,
    struct slice text, const char *mistake)
{
	buf_printf(
	    e->why, "__builtin_%s: strconv.%s: parsing ", function, parser);
	buf_put_quoted(e->why, text);
	return (FAIL(e->why, false, ": %s", mistake));
}

static bool
to_integer(struct eval *e, struct value *v)
{
	const char *mistake = NULL;

	if (v->type == TYPE_NUMBER)
		v->integer = truncate(v->number);
	else if (v->type == TYPE_ANY_TEXT)
		mistake = go_parse_int(v->text, &v->integer);
	if (mistake != NULL)
		return (conversion_fail(
		    e, "StringToInt", "ParseInt", v->text, mistake));
	v->type = TYPE_INTEGER;
	return (true);
}

static bool
to_number(struct eval *e, struct value *v)
{
	const char *mistake = NULL;

	if (v->type == TYPE_INTEGER)
		v->number = (double)v->integer;
	else if (v->type == TYPE_ANY_TEXT)
		mistake = go_parse_float(v->text, &v->number);
	if (mistake != NULL)
		return (conversion_fail(
		    e, "StringToFloat", "ParseFloat", v->text, mistake));
	v->type = TYPE_NUMBER;
	return (true);
}

static bool
to_text(struct eval *e, struct value *v)
{
	struct buf text = {};

	if (v->type == TYPE_ANY_TEXT)
		return (true);
	if (v->type == TYPE_INTEGER)
		buf_printf(&text, "%jd", (intmax_t)v->integer);
	else
		decimal_put_g(&text, v->number);
	v->text = arena_copy(e->arena, buf_slice(&text));
	v->type = TYPE_ANY_TEXT;
	buf_deinit(&text);
	return (true);
}

static bool
eval_as(struct eval *e, const struct hil_node *node, enum hil_type type,
    struct value *v)
{
	if (!eval(e, node, v))
		return (false);
	if (type == TYPE_INTEGER)
		return (to_integer(e, v));
	return (type == TYPE_NUMBER ? to_number(e, v) : to_text(e, v));
}

/* Go wraps around on overflow, which unsigned arithmetic does as well. */
static bool
integers_join(struct eval *e, char sign, int64_t a, int64_t b, int64_t *out)
{
	uint64_t left = (uint64_t)a, right = (uint64_t)b;

	if ((sign == '/' || sign == '%') && b == 0)
		return (
		    FAIL(e->why, false, "__builtin_IntMath: divide by zero"));
	if (sign == '+')
		*out = (int64_t)(left + right);
	else if (sign == '-')
		*out = (int64_t)(left - right);
	else if (sign == '*')
		*out = (int64_t)(left * right);
	else if (b == -1)
		*out = sign == '/' ? (int64_t)(0 - left) : 0;
	else
		*out = sign == '/' ? a / b : a % b;
	return (true);
}

static double
numbers_join(char sign, double a, double b)
{
	if (sign == '+')
		return (a + b);
	if (sign == '-')
		return (a - b);
	return (sign == '*' ? a * b : a / b);
}

static bool
eval_arithmetic(struct eval *e, const struct hil_node *node, struct value *out)
{
	enum hil_type type = type_of(node);
	struct value a = {}, b = {};

	assert(node->first != node->last);
	if (!eval_as(e, node->first, type, &a) ||
	    !eval_as(e, node->last, type, &b))
		return (false);
	out->type = type;
	if (type == TYPE_INTEGER)
		return (integers_join(
		    e, node->sign, a.integer, b.integer, &out->integer));
	out->number = numbers_join(node->sign, a.number, b.number);
	return (true);
}

static void
match(const struct hil_scope *scope, struct value *v)
{
	int64_t group = v->integer;

	v->type = TYPE_ANY_TEXT;
	v->text = SLICE("");
	if (group >= 0 && (uint64_t)group < scope->group_count)
		v->text = scope->groups[group];
}

/* The __builtin_ functions convert types: their argument is evaluated as one
 * type, and the result is converted to the other. */
static bool
eval_call(struct eval *e, const struct hil_node *node, struct value *out)
{
	const struct function *function = function_find(node->text);

	assert(function != NULL);
	assert(node->first != NULL);
	if (!eval_as(e, node->first, function->argument, out))
		return (false);
	if (slice_is(node->text, "match")) {
		match(e->scope, out);
		return (true);
	}
	if (function->result == TYPE_INTEGER)
		return (to_integer(e, out));
	return (function->result == TYPE_NUMBER ? to_number(e, out)
						: to_text(e, out));
}

static bool
eval_output(struct eval *e, const struct hil_node *node, struct value *out)
{
	struct buf text = {};
	bool is_done = true;

	for (const struct hil_node *c = node->first; c != NULL && is_done;
	    c = c->next) {
		struct value v = {};

		is_done = eval_as(e, c, TYPE_ANY_TEXT, &v);
		if (is_done)
			buf_put_slice(&text, v.text);
	}
	out->type = TYPE_ANY_TEXT;
	out->text = arena_take(e->arena, &text);
	return (is_done);
}

static bool
eval(struct eval *e, const struct hil_node *node, struct value *out)
{
	const struct slice *variable;

	*out = (struct value){ .type = type_of(node),
		.text = node->text,
		.integer = node->integer,
		.number = node->number };
	switch (node->kind) {
	case HIL_VARIABLE:
		variable = variable_find(e->scope, node->text);
		assert(variable != NULL);
		out->text = *variable;
		return (true);
	case HIL_CALL:
		return (eval_call(e, node, out));
	case HIL_ARITHMETIC:
		return (eval_arithmetic(e, node, out));
	case HIL_OUTPUT:
		return (eval_output(e, node, out));
	default:
		assert(node->kind != HIL_INDEX);
		return (true);
	}
}

enum err
hil_eval(const struct hil_node *root, const struct hil_scope *scope,
    struct arena *arena, struct slice *out, struct buf *why)
{
	struct eval e = { .scope = scope, .arena = arena, .why = why };
	struct value v = {};

	if (!names_are_known(&e, root) || !types_are_right(&e, root) ||
	    !eval_as(&e, root, TYPE_ANY_TEXT, &v))
		return (ERR_INVALID);
	*out = v.text;
	return (ERR_OK);
}
