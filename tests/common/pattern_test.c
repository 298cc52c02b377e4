/* Regular expressions as in RE2 (common/match/pattern.c). */
#include <time.h>

#include "common/match/pattern.h"
#include "tests/lib/tap.h"

static const struct {
	const char *pattern;
	const char *text;
	enum pattern_result result;
} cases[] = {
	/* Matches begin anywhere in the text, unless they are anchored. */
	{ "", "", PATTERN_FOUND },
	{ "", "abc", PATTERN_FOUND },
	{ "b", "abc", PATTERN_FOUND },
	{ "d", "abc", PATTERN_ABSENT },
	{ "^b", "abc", PATTERN_ABSENT },
	{ "^a", "abc", PATTERN_FOUND },
	{ "c$", "abc", PATTERN_FOUND },
	{ "b$", "abc", PATTERN_ABSENT },
	{ "^abc$", "abc", PATTERN_FOUND },
	{ "^$", "", PATTERN_FOUND },
	{ "\\Aabc\\z", "abc", PATTERN_FOUND },
	/* Repetition. */
	{ "^ab*c$", "ac", PATTERN_FOUND },
	{ "^ab*c$", "abbbc", PATTERN_FOUND },
	{ "^ab+c$", "ac", PATTERN_ABSENT },
	{ "^ab?c$", "abbc", PATTERN_ABSENT },
	{ "^ab?c$", "abc", PATTERN_FOUND },
	{ "^a{3}$", "aaa", PATTERN_FOUND },
	{ "^a{3}$", "aa", PATTERN_ABSENT },
	{ "^a{2,}$", "aaaaa", PATTERN_FOUND },
	{ "^a{2,}$", "a", PATTERN_ABSENT },
	{ "^a{2,4}$", "aaaa", PATTERN_FOUND },
	{ "^a{2,4}$", "aaaaa", PATTERN_ABSENT },
	{ "^a{0,1}$", "", PATTERN_FOUND },
	{ "^xa{0}y$", "xy", PATTERN_FOUND },
	{ "^(ab){2}$", "abab", PATTERN_FOUND },
	{ "^(a*)*$", "aaa", PATTERN_FOUND },
	{ "^(a|b*)+$", "abba", PATTERN_FOUND },
	{ "^a*?b$", "aab", PATTERN_FOUND },
	{ "a{,2}", "a{,2}", PATTERN_FOUND }, /* literal text */
	{ "a{x}", "a{x}", PATTERN_FOUND },
	/* Alternatives and groups. */
	{ "^(web|db|cache)-[0-9]+$", "db-12", PATTERN_FOUND },
	{ "^(web|db|cache)-[0-9]+$", "cache-7", PATTERN_FOUND },
	{ "^(web|db|cache)-[0-9]+$", "web-", PATTERN_ABSENT },
	{ "^a||b$", "", PATTERN_FOUND },
	{ "^(?:x|y)z$", "yz", PATTERN_FOUND },
	{ "^(?P<name>x)$", "x", PATTERN_FOUND },
	{ "foo|bar", "xxbarxx", PATTERN_FOUND },
	/* Go refuses these, but filters and queries of ours may have them. */
	{ "(?i-)a", "A", PATTERN_FOUND },
	{ "(?i-:a)", "A", PATTERN_FOUND },
	/* Classes. */
	{ "^.$", "x", PATTERN_FOUND },
	{ "^.$", "\n", PATTERN_ABSENT },
	{ "(?s)^.$", "\n", PATTERN_FOUND },
	{ "^[a-cx]+$", "abcx", PATTERN_FOUND },
	{ "^[^a-c]+$", "xyz", PATTERN_FOUND },
	{ "^[^a-c]+$", "xbz", PATTERN_ABSENT },
	{ "^[]a]+$", "]a", PATTERN_FOUND },
	{ "^[a-]+$", "a-", PATTERN_FOUND },
	{ "^[\\d_]+$", "12_3", PATTERN_FOUND },
	{ "^[[:alpha:]]+$", "abC", PATTERN_FOUND },
	{ "^[[:^digit:]]+$", "a1", PATTERN_ABSENT },
	{ "^\\d+\\.\\d+$", "1.25", PATTERN_FOUND },
	{ "^\\D$", "7", PATTERN_ABSENT },
	{ "^\\w+\\s\\w+$", "two words", PATTERN_FOUND },
	{ "^\\x41\\n$", "A\n", PATTERN_FOUND },
	{ "\\bcat\\b", "a cat!", PATTERN_FOUND },
	{ "\\bcat\\b", "concat", PATTERN_ABSENT },
	{ "\\Bcat", "concat", PATTERN_FOUND },
	/* Flags. */
	{ "(?i)NODE", "node-1", PATTERN_FOUND },
	{ "(?i:n)ode", "Node", PATTERN_FOUND },
	{ "(?i:n)ode", "NODE", PATTERN_ABSENT },
	{ "(?i)[a-c]+z", "ABCZ", PATTERN_FOUND },
	{ "(?m)^b$", "a\nb\nc", PATTERN_FOUND },
	{ "^b$", "a\nb\nc", PATTERN_ABSENT },
	/* Characters beyond ASCII. */
	{ "^b\xc3\xbc"
	  "cher$",
	    "b\xc3\xbc"
	    "cher",
	    PATTERN_FOUND },
	{ "^\\p{Han}+$", "设置", PATTERN_FOUND },
	{ "\\p{Han}", "aあ。", PATTERN_ABSENT },
	{ "^[\\P{Greek}\\p{Lu}]+$", "aΩ", PATTERN_FOUND },
	{ "\\p{Greek}", "\xc2\xb5", PATTERN_ABSENT }, /* the micro sign */
	{ "(?i)\\p{Greek}", "\xc2\xb5", PATTERN_FOUND },
	{ "^\\p{Co}$", "\xf4\x8f\xbf\xbd", PATTERN_FOUND },
	{ "\\pC", "\xf4\x8f\xbf\xbf", PATTERN_ABSENT }, /* not assigned */
	{ "(?i)^σσσςςςΣΣΣ$", "σςΣσςΣσςΣ", PATTERN_FOUND },
	{ "(?i)K", "\xe2\x84\xaa", PATTERN_FOUND }, /* the Kelvin sign */
	{ "(?i)\\W", "kKsS\u212a\u017f", PATTERN_ABSENT },
	{ "(?i)\\W", "k-s", PATTERN_FOUND },
	{ "(?i)^[^\\W]+$", "disk", PATTERN_FOUND },
	{ "(?i)[[:^alpha:]]", "disk", PATTERN_ABSENT },
	{ "(?i)[[:^lower:]]", "aA", PATTERN_ABSENT },
	{ "(?i)i", "İı", PATTERN_ABSENT },
	{ "(?i)[İı]", "iI", PATTERN_ABSENT },
	{ "(?i)\\x{1E900}", "\xf0\x9e\xa4\xa2", PATTERN_FOUND },
	/* Braces that are no count are text. */
	{ "\\{2}", "{2}", PATTERN_FOUND },
	{ "{02}", "{02}", PATTERN_FOUND },
	{ "{1234-", "{1234-5}", PATTERN_FOUND },
	/* Invalid. */
	{ "\\p{han}", "x", PATTERN_BAD },
	{ "\\p{lu}", "x", PATTERN_BAD },
	{ "\\p{Letter}", "x", PATTERN_BAD },
	{ "\\p{LC}", "x", PATTERN_BAD },
	{ "\\p{Cn}", "x", PATTERN_BAD },
	{ "\\p{}", "x", PATTERN_BAD },
	{ "(", "x", PATTERN_BAD },
	{ ")", "x", PATTERN_BAD },
	{ "[", "x", PATTERN_BAD },
	{ "[b-a]", "x", PATTERN_BAD },
	{ "*", "x", PATTERN_BAD },
	{ "a**", "x", PATTERN_BAD },
	{ "a{3,2}", "x", PATTERN_BAD },
	{ "a{1001}", "x", PATTERN_BAD },
	{ "\\", "x", PATTERN_BAD },
	{ "\\q", "x", PATTERN_BAD },
	{ "\\x4", "x", PATTERN_BAD },
	{ "(?z)", "x", PATTERN_BAD },
	{ "(a{100}){100}", "x", PATTERN_BAD }, /* too large */
};

static void
test_cases(void)
{
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		enum pattern_result result =
		    pattern_search(slice_of_text(cases[i].pattern),
			slice_of_text(cases[i].text));

		if (result != cases[i].result)
			printf(
			    "# /%s/ in %s\n", cases[i].pattern, cases[i].text);
		CHECK_EQ(result, cases[i].result);
	}
}

/* Errors in Go's words. */
static void
test_mistakes(void)
{
	static const struct {
		const char *pattern;
		const char *why; /* after "error parsing regexp: " */
	} mistakes[] = {
		{ "(a", "missing closing ): `(a`" },
		{ "a)b", "unexpected ): `a)b`" },
		{ "x[a-", "missing closing ]: `[a-`" },
		{ "[b-a]", "invalid character class range: `b-a`" },
		{ "[[:no:]]", "invalid character class range: `[:no:]`" },
		{ "a**", "invalid nested repetition operator: `**`" },
		{ "a+{2}b", "invalid nested repetition operator: `+{2}`" },
		{ "|*", "missing argument to repetition operator: `*`" },
		{ "{2}", "missing argument to repetition operator: `{2}`" },
		{ "a|{2,}?",
		    "missing argument to repetition operator: `{2,}?`" },
		{ "a{3,2}", "invalid repeat count: `{3,2}`" },
		{ "a{1001}b", "invalid repeat count: `{1001}`" },
		{ "ab\\", "trailing backslash at end of expression: ``" },
		{ "a\\kb", "invalid escape sequence: `\\k`" },
		{ "(?=a)", "invalid or unsupported Perl syntax: `(?=`" },
	};
	struct buf why = {};
	size_t i;

	for (i = 0; i < sizeof(mistakes) / sizeof(mistakes[0]); i++) {
		buf_reset(&why);
		CHECK_EQ(
		    pattern_check(slice_of_text(mistakes[i].pattern), &why),
		    ERR_INVALID);
		CHECK(slice_is(slice_tail(buf_slice(&why),
				   sizeof("error parsing regexp: ") - 1),
		    mistakes[i].why));
	}
	buf_reset(&why);
	CHECK_EQ(pattern_check(SLICE("^(a|b)*?$"), &why), ERR_OK);
	CHECK_EQ(why.size, 0);
	buf_deinit(&why);
}

/* Envoy's RE2 must compile a pattern both as UTF-8 and as Latin-1. */
static void
test_re2(void)
{
	static const char *const good[] = { "", "\\xff\\x{FF}\\377", "\\C*",
		"\\p{Greek}", "\\p{Adlam}\\P{Yi}\\p{^Zanabazar_Square}",
		"[\xc3\xa9-\xc3\xbc]", "[[-a]", "(?i)[\\pL\\pN]{64}",
		".{1,1000}", "(?i-s:a)" };
	static const char *const bad[] = { "\\x{100}", "\\400", "\\p{Nope}",
		"\\p{Gree}", "\\p{Toto}", /* too new */ "\\p{Adlam Ahom}",
		"[\\xe0-\xc3\xa9]", "\xff", "[[-A]", "[\\pL\\pN]{1,500}", "{2}",
		"a|{2}", "(?-)", "(?i-:a)", "(?i)*", "[\\C]" };
	struct buf why = {};
	size_t spent = 0, count = 0;

	for (size_t i = 0; i < sizeof(good) / sizeof(*good); i++)
		CHECK_EQ(pattern_check_re2(slice_of_text(good[i]), NULL, &why),
		    ERR_OK);
	CHECK_EQ(why.size, 0);
	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++)
		CHECK_EQ(pattern_check_re2(slice_of_text(bad[i]), NULL, &why),
		    ERR_INVALID);
	/* Categories count although they leave nothing in the program. */
	while (count < 5000 &&
	       pattern_check_re2(SLICE("\\pZ{0}"), &spent, &why) == ERR_OK)
		count++;
	CHECK(count > 1000 && count < 5000);
	buf_deinit(&why);
}

static void
test_hostile(void)
{
	uint8_t text[4096], deep[8192];

	for (size_t i = 0; i < sizeof(text); i++)
		text[i] = 'a';
	CHECK_EQ(pattern_search(SLICE("^(a+)+$"), slice(text, sizeof(text))),
	    PATTERN_FOUND);
	text[sizeof(text) - 1] = 'b';
	CHECK_EQ(pattern_search(SLICE("^(a|aa)+$"), slice(text, sizeof(text))),
	    PATTERN_ABSENT);
	for (size_t i = 0; i < sizeof(deep); i++)
		deep[i] = '(';
	CHECK_EQ(
	    pattern_search(slice(deep, sizeof(deep)), SLICE("x")), PATTERN_BAD);
	CHECK_EQ(
	    pattern_search(slice(text, sizeof(text)), SLICE("x")), PATTERN_BAD);
}

/* The groups that Go's FindStringSubmatch returns, joined with bars. */
static void
test_groups(void)
{
	static const struct {
		const char *pattern, *text, *groups;
	} finds[] = {
		{ "b", "abc", "b" },
		{ "x", "abc", "" },
		{ "(a|ab)(c|bcd)(d*)", "abcd", "abcd|a|bcd|" },
		{ "a(x)?(b)", "ab", "ab||b" },
		{ "(a+?)(a*)", "aaa", "aaa|a|aa" },
		{ "(?U)(a+)(a*)", "aaa", "a|a|" },
		{ "(?U)(a+?)(a*?)", "aaa", "aaa|aaa|" },
		{ "(?P<n>[a-z]+)-(?:x)(?i)(Y)", "ab-xy", "ab-xy|ab|y" },
		{ "(a)|(b)", "xb", "b||b" },
		{ "((a)(b)?)+", "aba", "aba|a|a|b" },
		{ "(a){2}", "aaa", "aa|a" },
		{ "^(.*?)-(.*)$", "a-b-c", "a-b-c|a|b-c" },
		{ "(a*)*", "b", "|" },
		{ "(|a)+", "aa", "|" },
		{ "(", "a", "" },
	};
	struct slice groups[8];
	struct buf joined = {};

	for (size_t i = 0; i < sizeof(finds) / sizeof(finds[0]); i++) {
		size_t count = pattern_groups(slice_of_text(finds[i].pattern),
		    slice_of_text(finds[i].text), groups, 8);

		buf_reset(&joined);
		for (size_t j = 0; j < count; j++) {
			if (j > 0)
				buf_put_u8(&joined, '|');
			buf_put_slice(&joined, groups[j]);
		}
		if (!slice_is(buf_slice(&joined), finds[i].groups))
			printf("# %s: %.*s\n", finds[i].pattern,
			    SLICE_ARGS(buf_slice(&joined)));
		CHECK(slice_is(buf_slice(&joined), finds[i].groups));
	}
	CHECK_EQ(pattern_groups(SLICE("(a)(b)"), SLICE("ab"), groups, 2), 2);
	buf_deinit(&joined);
}

static size_t
random_below(size_t end)
{
	static uint64_t state = 1;

	state = state * 6364136223846793005U + 1442695040888963407U;
	return ((state >> 33) % end);
}

/* Replaces `out` by up to `most` random pieces. */
static void
pieces_join(
    struct buf *out, const char *const *pieces, size_t count, size_t most)
{
	buf_reset(out);
	for (size_t left = random_below(most + 1); left > 0; left--)
		buf_put_text(out, pieces[random_below(count)]);
}

/* pattern_matches() skips the bytes with which no match begins. It must agree
 * with pattern_groups(), which tries every place. */
static void
test_skipping_loses_no_match(void)
{
	/* U+212A and U+017F are other cases of k and s. */
	static const char *const atoms[] = { "a", "b", "k", "s", "\u00e9",
		"\u212a", "\\x{fffd}", "\\n", ".", "[^a]", "\\W", "[b-\u00e9]",
		"^", "$", "\\A", "\\z", "\\b", "\\B", "(?i)", "(?i)", "(?m)",
		"(?m:^)", "(?m:$)", "|", "*", "?", "+", "(a|^)", "(|b)" };
	static const char *const characters[] = { "a", "b", "k", "S", "x", "x",
		" ", "\n", "\u00e9", "\u00c9", "\u212a", "\u017f", "\ufffd",
		"\xff", "\xc3", "\xa9", "\xe2\x84" };
	const char *given = getenv("PATTERN_ROUNDS");
	int rounds = given != nullptr ? atoi(given) : 2000;
	struct buf pattern = {}, text = {}, why = {};
	struct arena arena = {};
	int counts[2] = {};

	for (int i = 0; i < rounds && tap_is_ok; i++) {
		const struct pattern *p;

		arena_reset(&arena);
		pieces_join(&pattern, atoms, COUNT_OF(atoms), 5);
		if (pattern_compile(buf_slice(&pattern), &arena, &p, &why) !=
		    ERR_OK)
			continue;
		for (int k = 0; k < 20 && tap_is_ok; k++) {
			struct slice whole;
			bool is_found;

			pieces_join(&text, characters, COUNT_OF(characters), 8);
			is_found = pattern_matches(p, buf_slice(&text));
			counts[is_found]++;
			CHECK_EQ(is_found, pattern_groups(buf_slice(&pattern),
					       buf_slice(&text), &whole, 1));
		}
	}
	if (!tap_is_ok)
		printf("# %s in %s\n", buf_text(&pattern), buf_text(&text));
	CHECK(counts[false] > rounds && counts[true] > rounds);
	arena_deinit(&arena);
	buf_deinit(&pattern);
	buf_deinit(&text);
	buf_deinit(&why);
}

/* Returns the CPU time of the fastest of three searches that find nothing. */
static clock_t
search_time(const char *pattern, struct slice text)
{
	clock_t least = 0;

	for (int i = 0; i < 3; i++) {
		clock_t start = clock(), used;

		CHECK_EQ(pattern_search(slice_of_text(pattern), text),
		    PATTERN_ABSENT);
		used = clock() - start;
		least = i == 0 || used < least ? used : least;
	}
	return (least);
}

static void
test_skipping_saves_time(void)
{
	static const char *const patterns[] = { "(?i)refused", "down|lost",
		"\\bfull", "(?m)^error", "^.y" };
	struct buf text = {};
	clock_t slow;

	memset(buf_extend(&text, 300'000), 'x', 300'000);
	slow = search_time(".y", buf_slice(&text)); /* may begin anywhere */
	for (size_t i = 0; i < COUNT_OF(patterns); i++)
		CHECK(4 * search_time(patterns[i], buf_slice(&text)) < slow);
	buf_deinit(&text);
}

int
main(void)
{
	RUN(test_cases);
	RUN(test_mistakes);
	RUN(test_re2);
	RUN(test_hostile);
	RUN(test_groups);
	RUN(test_skipping_loses_no_match);
	RUN(test_skipping_saves_time);
	return (tap_done());
}
