/*
 * The tokens of filter expressions, for filter_parse.c only.
 *
 * Each rule of the grammar is a function. It returns true if the rule matches,
 * and moves the parser behind the match; otherwise the parser stays where it
 * was. If the expression does not parse, the error lists what would have been
 * accepted at the farthest position that was reached.
 */
#ifndef COMMON_FILTER_SCAN_H
#define COMMON_FILTER_SCAN_H

#include "common/base/arena.h"
#include "common/base/bytes.h"

#define MISTAKES_MAX 16

/* Everything that may be expected at a position, in the order of the error
 * text. */
/* clang-format off */
#define TERMINALS(X)                         \
	X(NOT_EQUAL,   "\"!=\"")             \
	X(OPEN,        "\"(\"")              \
	X(CLOSE,       "\")\"")              \
	X(MINUS,       "\"-\"")              \
	X(DOT,         "\".\"")              \
	X(ZERO,        "\"0\"")              \
	X(EQUAL,       "\"==\"")             \
	X(BRACKET,     "\"[\"")              \
	X(QUOTE,       "\"\\\"\"")           \
	X(END_BRACKET, "\"]\"")              \
	X(BACKQUOTE,   "\"`\"")              \
	X(AND,         "\"and\"")            \
	X(CONTAINS,    "\"contains\"")       \
	X(EMPTY,       "\"empty\"")          \
	X(IN,          "\"in\"")             \
	X(IS,          "\"is\"")             \
	X(MATCHES,     "\"matches\"")        \
	X(NOT,         "\"not\"")            \
	X(OR,          "\"or\"")             \
	X(ANY,         ".")                  \
	X(SPACE,       "[ \\t\\r\\n]")       \
	X(DIGIT,       "[0-9]")              \
	X(DIGIT_1,     "[1-9]")              \
	X(WORD,        "[a-zA-Z0-9_]")       \
	X(LETTER,      "[a-zA-Z]")
/* clang-format on */

enum terminal {
#define X(name, text) T_##name,
	TERMINALS(X)
#undef X
	    TERMINAL_COUNT
};

struct memo; /* filter_parse.c */

struct parser {
	struct slice in;
	size_t at;
	int32_t rune; /* the character at `at`; -1 at the end */
	size_t width;
	struct arena *arena; /* lent */
	struct memo **memos; /* by position */
	const char *rule;    /* name of the innermost rule */
	unsigned depth;
	bool is_too_deep;
	bool is_inverted; /* inside a negative lookahead */
	size_t far;	  /* farthest position where a match failed */
	/* What was expected at `far`: a bit per terminal, and 32 bits higher
	 * one per terminal that must not follow. */
	uint64_t wanted;
	struct slice mistakes[MISTAKES_MAX];
	size_t mistake_count;
};

/* Adds an error text; a repeated one is dropped. */
void scan_mistake_add(struct parser *, size_t place, const char *text);
/* Adds the error that lists what was expected at `far`. */
void scan_report_wanted(struct parser *);

void scan_look(struct parser *); /* decode the character at `at` */
void scan_restore(struct parser *, size_t at);

bool scan_literal(struct parser *, enum terminal);
bool scan_is_not_literal(struct parser *, enum terminal);
bool scan_space(struct parser *);
bool scan_maybe_space(struct parser *); /* also matches none */
bool scan_end(struct parser *);

bool scan_string(struct parser *, struct slice *out); /* without quotes */
bool scan_number(struct parser *, struct slice *out);
bool scan_selector(struct parser *, struct slice *out); /* the whole text */
bool scan_is_no_selector(struct parser *);
/* The first part of a selector, and each following part. */
bool scan_identifier(struct parser *, struct slice *out);
bool scan_part(struct parser *, struct slice *out);

#endif
