/*
 * Runs patterns: all possible positions in the program advance together, one
 * character of the text at a time; see pattern.h.
 */
#include <stdlib.h>
#include <string.h>

#include "pattern_program.h"
#include "common/base/utf8.h"
#include "common/base/xmalloc.h"

/* --- Running. --- */

/* Where a match may begin, other than at the start of the text. */
struct openings {
	bool bytes[UINT8_MAX + 1]; /* true for its possible first bytes */
	bool has_any;		   /* false if the pattern begins with ^ */
};

struct machine {
	const struct openings *openings; /* lent */
	const struct instruction *code;
	struct slice text;
	/* Possible positions in the program; those visited in this round have
	 * seen[position] == round. */
	uint16_t *now, *then, *stack;
	size_t now_count, then_count;
	uint32_t *seen;
	uint32_t round;
	bool is_found;
};

static bool
is_word_at(struct slice text, size_t at)
{
	uint8_t byte = at < text.size ? text.data[at] : ' ';

	return ((byte >= '0' && byte <= '9') || byte == '_' ||
		((byte | 0x20) >= 'a' && (byte | 0x20) <= 'z'));
}

static bool
holds(enum op op, struct slice text, size_t at)
{
	bool before = at > 0 && is_word_at(text, at - 1);
	bool is_border = before != is_word_at(text, at);

	switch (op) {
	case OP_START:
		return (at == 0);
	case OP_END:
		return (at == text.size);
	case OP_LINE_START:
		return (at == 0 || text.data[at - 1] == '\n');
	case OP_LINE_END:
		return (at == text.size || text.data[at] == '\n');
	case OP_WORD:
		return (is_border);
	case OP_NO_WORD:
		return (!is_border);
	default:
		return (false);
	}
}

/* Find all positions that can be reached from `start` and match a character. */
static void
follow(struct machine *m, size_t start, size_t at)
{
	size_t depth = 0;

	m->stack[depth++] = (uint16_t)start;
	while (depth > 0) {
		size_t place = m->stack[--depth];
		const struct instruction *i = &m->code[place];

		if (m->seen[place] == m->round)
			continue;
		m->seen[place] = m->round;
		if (i->op == OP_FOUND) {
			m->is_found = true;
		} else if (i->op == OP_SET) {
			m->then[m->then_count++] = (uint16_t)place;
		} else if (i->op == OP_FORK || i->op == OP_JUMP) {
			m->stack[depth++] = (uint16_t)((int)place + i->to);
			if (i->op == OP_FORK)
				m->stack[depth++] =
				    (uint16_t)((int)place + i->other);
		} else if (i->op == OP_MARK || holds(i->op, m->text, at)) {
			m->stack[depth++] = (uint16_t)(place + 1);
		}
	}
}

/* Returns the next place from `at` on where a match may begin. The end of the
 * text is always one. */
static size_t
opening_find(const struct machine *m, size_t at)
{
	if (!m->openings->has_any)
		return (m->text.size);
	while (at < m->text.size && !m->openings->bytes[m->text.data[at]])
		at++;
	return (at);
}

static bool
run(struct machine *m)
{
	size_t at = 0, width;
	int32_t rune = -1;

	for (;;) {
		uint16_t *swap = m->now;

		m->round++;
		for (size_t i = 0; i < m->now_count; i++) {
			const struct instruction *op = &m->code[m->now[i]];

			if (pattern_set_has(&op->set, rune))
				follow(m, m->now[i] + 1U, at);
		}
		if (at > 0 && m->then_count == 0 && !m->is_found) {
			at = opening_find(m, at);
			m->round++; /* what was seen holds for the old place */
		}
		follow(m, 0, at); /* a match may begin anywhere */
		m->now = m->then;
		m->now_count = m->then_count;
		m->then = swap;
		m->then_count = 0;
		if (m->is_found || at == m->text.size)
			return (m->is_found);
		rune = utf8_decode(slice_tail(m->text, at), &width);
		at += width;
	}
}

struct pattern {
	struct program program;
	struct openings openings;
	/* The machine's two lists, with an element for each position, and its
	 * stack. That needs twice as many, because each position is expanded
	 * once and pushes at most two others. */
	uint16_t *lists;
	uint32_t *seen;
};

/* The bytes beyond ASCII are added all or none, so that a search never stops
 * inside a character. Invalid bytes are among them: they match U+FFFD. */
static void
openings_add(struct openings *o, const struct pattern_set *set)
{
	constexpr int32_t ascii_end = 0x80;

	o->has_any = true;
	for (size_t i = 0; i < set->count; i++) {
		struct pattern_range r = set->items[i];

		for (int32_t c = r.first; c <= r.last && c < ascii_end; c++)
			o->bytes[c] = true;
		if (r.last >= ascii_end) {
			memset(o->bytes + ascii_end, true,
			    sizeof(o->bytes) - ascii_end);
			return; /* the set is sorted */
		}
	}
}

/* Follows the program up to the first character of each path. All conditions on
 * the place are assumed to hold, except that for the start of the text. */
static void
openings_note(struct pattern *p)
{
	struct pattern_range all = { 0, INT32_MAX };
	uint16_t *stack = p->lists;
	size_t depth = 0;

	stack[depth++] = 0;
	while (depth > 0) {
		int place = stack[--depth];
		const struct instruction *i = &p->program.code[place];

		if (p->seen[place] != 0 || i->op == OP_START)
			continue;
		p->seen[place] = 1;
		if (i->op == OP_FOUND) { /* an empty match needs no byte */
			openings_add(
			    &p->openings, &(struct pattern_set){ &all, 1 });
		} else if (i->op == OP_SET) {
			openings_add(&p->openings, &i->set);
		} else if (i->op == OP_FORK || i->op == OP_JUMP) {
			stack[depth++] = (uint16_t)(place + i->to);
			if (i->op == OP_FORK)
				stack[depth++] = (uint16_t)(place + i->other);
		} else {
			stack[depth++] = (uint16_t)(place + 1);
		}
	}
}

enum err
pattern_compile(struct slice text, struct arena *arena,
    const struct pattern **out, struct buf *why)
{
	struct pattern *p = arena_alloc(arena, sizeof(*p));
	size_t size;

	if (program_compile(text, FOR_MATCH, arena, &p->program, why) != ERR_OK)
		return (ERR_INVALID);
	size = p->program.size;
	p->lists = arena_array(arena, 4 * size, sizeof(*p->lists));
	p->seen = arena_array(arena, size, sizeof(*p->seen));
	openings_note(p);
	*out = p;
	return (ERR_OK);
}

bool
pattern_matches(const struct pattern *p, struct slice text)
{
	size_t size = p->program.size;
	struct machine m = { .openings = &p->openings,
		.code = p->program.code,
		.text = text,
		.now = p->lists,
		.then = p->lists + size,
		.stack = p->lists + 2 * size,
		.seen = p->seen };

	memset(p->seen, 0, size * sizeof(*p->seen));
	return (run(&m));
}

enum pattern_result
pattern_search(struct slice pattern, struct slice text)
{
	enum pattern_result result = PATTERN_BAD;
	const struct pattern *p;
	struct buf why = {};
	struct arena arena;

	arena_init(&arena);
	if (pattern_compile(pattern, &arena, &p, &why) == ERR_OK)
		result =
		    pattern_matches(p, text) ? PATTERN_FOUND : PATTERN_ABSENT;
	arena_deinit(&arena);
	buf_deinit(&why);
	return (result);
}

static enum err
check(struct slice pattern, enum purpose purpose, struct buf *why)
{
	struct program program;
	struct arena arena;
	enum err err;

	arena_init(&arena);
	err = program_compile(pattern, purpose, &arena, &program, why);
	arena_deinit(&arena);
	return (err);
}

enum err
pattern_check(struct slice pattern, struct buf *why)
{
	return (check(pattern, FOR_MATCH, why));
}

enum err
pattern_check_stored(struct slice pattern, struct buf *why)
{
	return (check(pattern, FOR_STORED, why));
}

bool
pattern_has_script(struct slice pattern)
{
	struct program program;
	struct arena arena = {};
	enum err err =
	    program_compile(pattern, FOR_STORED, &arena, &program, NULL);

	arena_deinit(&arena);
	return (err == ERR_OK && program.has_script);
}

/* In instructions, by our estimate. RE2 gives up at about 700,000. */
#define PATTERN_COST_MAX 250000
#define SUM_COST_MAX	 4000000
#define CATEGORY_COST	 2000 /* our own work, also for \pL{0} */

/* RE2 matches bytes. A range needs more instructions for each further byte of
 * UTF-8 in which its ends differ. */
static size_t
program_cost(const struct program *p)
{
	size_t cost = p->size + (size_t)p->category_count * CATEGORY_COST;

	for (size_t i = 0; i < p->size && cost <= PATTERN_COST_MAX; i++)
		for (size_t at = 0; at < p->code[i].set.count; at++) {
			struct pattern_range r = p->code[i].set.items[at];

			cost += 3;
			for (int32_t bits = r.first ^ r.last; bits >>= 6;)
				cost += 6;
		}
	return (cost);
}

enum err
pattern_check_re2(struct slice pattern, size_t *spent, struct buf *why)
{
	struct arena arena = {};
	struct program utf8, latin1;
	size_t cost;
	enum err err = program_compile(pattern, FOR_RE2, &arena, &utf8, why);

	if (err == ERR_OK)
		err = program_compile(
		    pattern, FOR_RE2_LATIN1, &arena, &latin1, why);
	cost = err == ERR_OK ? program_cost(&utf8) : 0;
	arena_deinit(&arena);
	if (cost > PATTERN_COST_MAX)
		buf_put_text(why,
		    "the regular expression is too large for Envoy; use "
		    "lower repeat counts on large character classes");
	else if (spent != NULL && (*spent += cost) > SUM_COST_MAX)
		buf_put_text(why, "the combined size of the regular "
				  "expressions is too large");
	else
		return (err);
	return (ERR_INVALID);
}

/*
 * --- Groups. The first matching path through the program wins, and a fork
 * tries `to` before `other` (Cox, "the Virtual Machine Approach", Pike). ---
 */

struct threads {
	uint16_t *places; /* positions, in the order of preference */
	size_t *marks;	  /* mark_count for each position */
	size_t count;
};

/* An entry of the stack: a position to follow, or a mark whose old value must
 * be restored after everything behind it was followed. */
struct step {
	size_t place;
	int mark; /* -1: a position */
	size_t old;
};

struct race {
	const struct instruction *code;
	struct slice text;
	size_t mark_count;
	size_t *marks; /* of the current thread */
	size_t *found; /* of the best match so far */
	struct step *stack;
	uint32_t *seen;
	uint32_t round;
	bool is_found;
};

#define MARK_NONE SIZE_MAX

static size_t
place_at(size_t from, int relative)
{
	return (from + (size_t)(ptrdiff_t)relative);
}

static void
race_follow(struct race *r, size_t start, size_t at, struct threads *to)
{
	size_t depth = 0, size = r->mark_count * sizeof(*r->marks);

	r->stack[depth++] = (struct step){ start, -1, 0 };
	while (depth > 0) {
		struct step step = r->stack[--depth];
		const struct instruction *i = &r->code[step.place];

		if (step.mark >= 0) {
			r->marks[step.mark] = step.old;
			continue;
		}
		if (r->seen[step.place] == r->round)
			continue;
		r->seen[step.place] = r->round;
		if (i->op == OP_SET || i->op == OP_FOUND) {
			memcpy(&to->marks[to->count * r->mark_count], r->marks,
			    size);
			to->places[to->count++] = (uint16_t)step.place;
			continue;
		}
		if (i->op == OP_FORK)
			r->stack[depth++] =
			    (struct step){ place_at(step.place, i->other), -1,
				    0 };
		if (i->op == OP_FORK || i->op == OP_JUMP) {
			step.place = place_at(step.place, i->to);
			r->stack[depth++] = step;
			continue;
		}
		if (i->op == OP_MARK) {
			r->stack[depth++] = (struct step){ step.place, i->other,
				r->marks[i->other] };
			r->marks[i->other] = at;
		} else if (!holds(i->op, r->text, at)) {
			continue;
		}
		step.place++;
		r->stack[depth++] = step;
	}
}

/* Advance all threads over the character at `at`, and return its size. When a
 * thread ends with a match, those with a lower preference are dropped. */
static void
race_step(struct race *r, size_t at, size_t *width, const struct threads *now,
    struct threads *then)
{
	size_t size = r->mark_count * sizeof(*r->marks);
	int32_t rune = utf8_decode(slice_tail(r->text, at), width);

	r->round++;
	then->count = 0;
	for (size_t i = 0; i < now->count; i++) {
		const struct instruction *op = &r->code[now->places[i]];
		const size_t *marks = &now->marks[i * r->mark_count];

		if (op->op == OP_FOUND) {
			memcpy(r->found, marks, size);
			r->found[1] = at;
			r->is_found = true;
			return;
		}
		if (at == r->text.size || !pattern_set_has(&op->set, rune))
			continue;
		memcpy(r->marks, marks, size);
		race_follow(r, now->places[i] + 1U, at + *width, then);
	}
}

static void
race_run(struct race *r, struct threads *now, struct threads *then)
{
	size_t width;

	r->round = 1;
	for (size_t at = 0; at <= r->text.size; at += width) {
		struct threads swap = *now;

		if (!r->is_found) {
			for (size_t i = 0; i < r->mark_count; i++)
				r->marks[i] = MARK_NONE;
			r->marks[0] = at;
			race_follow(r, 0, at, now);
		}
		if (now->count == 0 && r->is_found)
			break;
		race_step(r, at, &width, now, then);
		if (width == 0)
			width = 1; /* go past the end */
		*now = *then;
		*then = swap;
	}
}

static struct threads
threads_new(size_t size, size_t mark_count)
{
	return ((struct threads){
	    .places = xreallocarray(NULL, size, sizeof(uint16_t)),
	    .marks = xreallocarray(NULL, size * mark_count, sizeof(size_t)),
	});
}

static void
threads_free(struct threads *t)
{
	free(t->places);
	free(t->marks);
}

static size_t
groups_find(const struct program *c, struct slice text, struct slice *groups,
    size_t most)
{
	size_t marks = 2 * ((size_t)c->group_count + 1), count = 0;
	struct race r = { .code = c->code, .text = text, .mark_count = marks };
	struct threads now = threads_new(c->size, marks);
	struct threads then = threads_new(c->size, marks);

	r.marks = xreallocarray(NULL, 2 * marks, sizeof(*r.marks));
	r.found = r.marks + marks;
	r.seen = xcalloc(c->size, sizeof(*r.seen));
	/* Each position is expanded once and pushes at most two entries. */
	r.stack = xreallocarray(NULL, 2 * c->size + 1, sizeof(*r.stack));
	race_run(&r, &now, &then);
	for (; r.is_found && count < marks / 2 && count < most; count++) {
		size_t from = r.found[2 * count], to = r.found[2 * count + 1];

		groups[count] = SLICE("");
		if (from != MARK_NONE && to != MARK_NONE)
			groups[count] =
			    slice_head(slice_tail(text, from), to - from);
	}
	free(r.marks);
	free(r.seen);
	free(r.stack);
	threads_free(&now);
	threads_free(&then);
	return (count);
}

size_t
pattern_groups(
    struct slice pattern, struct slice text, struct slice *groups, size_t most)
{
	struct program program;
	struct arena arena;
	size_t count = 0;

	arena_init(&arena);
	if (program_compile(pattern, FOR_MARKS, &arena, &program, NULL) ==
	    ERR_OK)
		count = groups_find(&program, text, groups, most);
	arena_deinit(&arena);
	return (count);
}
