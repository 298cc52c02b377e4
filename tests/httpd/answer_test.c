/* Cached answers are valid exactly as long as the generation page says. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "httpd/ask/answer.h"
#include "tests/lib/tap.h"

#define ROOM (64 * 1024)

static char path[] = "/tmp/answer_test.XXXXXX";
static struct genpage *writer;
static struct genpage *page;
static struct answers *answers;

static struct blob *
blob_of(const char *text)
{
	struct response r = { .status = 200 };
	struct render_options options = {};

	response_json_text(&r, text);
	return (blob_new(&r, &options));
}

static void
add(const char *key, const char *text, uint32_t bucket)
{
	struct stamp stamp = { bucket, genpage_generation(page, bucket) };
	struct blob *blob = blob_of(text);

	answers_add(answers, slice_of_text(key), blob, 7, genpage_epoch(page),
	    &stamp, 1);
	blob_release(blob);
}

static bool
is_valid(const char *key)
{
	uint64_t index;

	return (answers_find(answers, slice_of_text(key), page, instant_now(),
		    &index) != NULL);
}

static void
setup(void)
{
	answers = answers_new(ROOM);
	genpage_trust(writer, INSTANT_NEVER);
}

static bool
is_valid_stale(const char *key, struct instant now, struct duration max,
    struct duration *contact)
{
	uint64_t index;

	return (answers_find_stale(answers, slice_of_text(key), page, now, max,
		    contact, &index) != NULL);
}

/* Stale answers of a follower, for requests that allow them. */
static void
test_stale(void)
{
	const struct instant now = { SECONDS(100).ns };
	const struct duration any = {};
	struct duration contact = {};

	setup();
	genpage_trust(writer, INSTANT_NONE);
	add("a", "true", 3);
	CHECK(!is_valid("a"));
	CHECK(!is_valid_stale("a", now, any, &contact));
	genpage_contact(writer, instant_add(now, SECONDS(-4)));
	CHECK(!is_valid("a"));
	CHECK(is_valid_stale("a", now, any, &contact));
	CHECK_EQ(contact.ns, SECONDS(4).ns);
	CHECK(is_valid_stale("a", now, SECONDS(5), &contact));
	CHECK(!is_valid_stale("a", now, SECONDS(3), &contact));
	genpage_raise(writer, 3);
	CHECK(!is_valid_stale("a", now, any, &contact));
	add("a", "true", 3);
	CHECK(is_valid_stale("a", now, any, &contact));
	genpage_raise_all(
	    writer); /* also forgets the contact with the leader */
	CHECK(!is_valid_stale("a", now, any, &contact));
	genpage_contact(writer, now);
	CHECK(!is_valid_stale("a", now, any, &contact));
	genpage_contact(writer, INSTANT_NONE);
	answers_free(answers);
}

static void
test_stands(void)
{
	struct blob *found;
	uint64_t index = 0;

	setup();
	add("a", "true", 3);
	found = answers_find(answers, SLICE("a"), page, instant_now(), &index);
	CHECK(found != NULL);
	CHECK_EQ(index, 7);
	CHECK(found != NULL &&
	      memcmp(found->data + found->head_size, "true", 4) == 0);
	CHECK(!is_valid("b"));
	genpage_raise(writer, 4);
	CHECK(is_valid("a"));
	genpage_raise(writer, 3);
	CHECK(!is_valid("a"));
	CHECK_EQ(answers_size(answers), 0);
	answers_free(answers);
}

static void
test_trust(void)
{
	setup();
	add("a", "true", 3);
	genpage_trust(writer, (struct instant){});
	CHECK(!is_valid("a"));
	genpage_trust(writer, INSTANT_NEVER);
	CHECK(is_valid("a")); /* the page was only untrusted for a while */
	genpage_raise_all(writer);
	genpage_trust(writer, INSTANT_NEVER);
	CHECK(!is_valid("a")); /* another epoch */
	answers_free(answers);
}

static void
test_no_page(void)
{
	uint64_t index;

	setup();
	add("a", "true", 3);
	CHECK(answers_find(answers, SLICE("a"), NULL, instant_now(), &index) ==
	      NULL);
	answers_free(answers);
}

static void
test_not_cached(void)
{
	struct blob *blob = blob_of("true");
	struct stamp far = { GENPAGE_BUCKETS, 0 };

	setup();
	answers_add(answers, SLICE("a"), blob, 1, genpage_epoch(page), NULL, 0);
	CHECK(!is_valid("a")); /* no stamp says what it depends on */
	answers_add(answers, SLICE("a"), blob, 1, genpage_epoch(page), &far, 1);
	CHECK(!is_valid("a"));
	CHECK_EQ(blob->references, 1);
	blob_release(blob);
	answers_free(answers);
}

static void
test_replaced(void)
{
	size_t size;

	setup();
	add("a", "true", 3);
	size = answers_size(answers);
	add("a", "true", 3);
	CHECK_EQ(answers_size(answers), size);
	answers_free(answers);
}

/* The cache is bounded, and evicts the least used answers first. */
static void
test_bounds(void)
{
	char big[4096], key[16];

	setup();
	memset(big, 'x', sizeof(big) - 1);
	big[sizeof(big) - 1] = '\0';
	add("used", "true", 3);
	for (int i = 0; i < 100; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		memcpy(big, key, strlen(key));
		add(key, big, 3);
		CHECK(is_valid("used"));
		CHECK(answers_size(answers) <= ROOM);
	}
	CHECK(!is_valid("k0"));
	CHECK(is_valid("k99"));
	answers_free(answers);
}

/* A cache that has grown keeps what is used, and gives the rest back. */
static void
test_aging(void)
{
	char big[4096], key[16];

	answers = answers_new(4 * ANSWER_CACHE_BASE_BYTES);
	memset(big, 'x', sizeof(big) - 1);
	big[sizeof(big) - 1] = '\0';
	for (int i = 0; i < 6000; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		memcpy(big, key, strlen(key));
		add(key, big, 3);
	}
	CHECK(is_valid("k0"));
	answers_age(answers);
	CHECK(answers_size(answers) > 5800 * sizeof(big));
	for (int step = 0; step < 100 && answers_have_grown(answers); step++) {
		CHECK(is_valid("k0"));
		answers_age(answers);
	}
	CHECK(!answers_have_grown(answers));
	CHECK(
	    answers_size(answers) > ANSWER_CACHE_BASE_BYTES - 2 * sizeof(big));
	CHECK(is_valid("k0"));
	CHECK(!is_valid("k1"));
	answers_free(answers);
}

static void
test_equal_answers_are_kept_once(void)
{
	char big[4096] = "", key[16];

	answers = answers_new(ANSWER_CACHE_BASE_BYTES);
	memset(big, 'x', sizeof(big) - 1);
	for (int i = 0; i < 20; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		add(key, big, 3);
	}
	CHECK(answers_size(answers) < 2 * sizeof(big));
	big[2000] =
	    'y'; /* between the bytes by which answers are compared first */
	add("other", big, 3);
	CHECK(answers_size(answers) > 2 * sizeof(big));
	CHECK(is_valid("k0"));
	answers_free(answers);
}

static void
test_answers_of_watchers(void)
{
	char big[4096] = "", key[16];

	answers = answers_new(4 * ANSWER_CACHE_BASE_BYTES);
	memset(big, 'x', sizeof(big) - 1);
	for (int i = 0; i < 3000; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		memcpy(big, key, strlen(key));
		add(key, big, 3);
		if (i == 0) /* a small cache keeps all */
			answers_drop_watched(answers, SLICE("k0"), 7);
	}
	CHECK(is_valid("k0"));
	answers_drop_watched(answers, SLICE("k0"), 7); /* was read */
	answers_drop_watched(answers, SLICE("k1"), 6); /* is news */
	answers_drop_watched(answers, SLICE("k2"), 7);
	CHECK(is_valid("k0"));
	CHECK(is_valid("k1"));
	CHECK(!is_valid("k2"));
	answers_free(answers);
}

/* httpd fetches no huge reply while its backlog is large, so a full cache would
 * hold up such replies for good. */
static void
test_backlog(void)
{
	const struct stamp stamp = { 3, genpage_generation(page, 3) };
	size_t before = blobs_backlog();
	struct blob *blob = blob_of("1");

	setup();
	CHECK_EQ(blobs_backlog(), before + blob->size);
	answers_add(answers, SLICE("a"), blob, 7, 0, &stamp, 1);
	answers_add(answers, SLICE("b"), blob, 7, 0, &stamp, 1);
	CHECK_EQ(blobs_backlog(), before);
	answers_drop(answers, SLICE("a"));
	CHECK_EQ(blobs_backlog(), before);
	answers_free(answers);
	CHECK_EQ(blobs_backlog(), before + blob->size);
	blob_release(blob);
	CHECK_EQ(blobs_backlog(), before);
}

static bool
is_admitted(int number, const struct blob *blob, uint64_t index)
{
	return (answers_admit(
	    answers, slice(&number, sizeof(number)), blob, index));
}

/* Returns how many of the keys 0 to 999 are admitted with this index. */
static int
admitted_count(const struct blob *blob, uint64_t index)
{
	int count = 0;

	for (int i = 0; i < 1000; i++)
		count += is_admitted(i, blob, index);
	return (count);
}

/* The filter has false positives, so a few answers are admitted early. */
static void
test_large_answers_wait_for_a_second_read(void)
{
	static char text[100 * 1024];
	struct blob *small = blob_of("true"), *large;
	int count = 0;

	answers = answers_new((size_t)64 * 1024 * 1024);
	memset(text, '1', sizeof(text) - 1);
	large = blob_of(text);
	CHECK_EQ(admitted_count(large, 1), 1000); /* the cache is small */
	for (char name[] = "a"; name[0] <= 'k'; name[0]++) {
		text[0] = name[0];
		add(name, text, 3);
	}
	CHECK_EQ(admitted_count(small, 1), 1000);
	CHECK(answers_admit(answers, SLICE("a"), large, 8)); /* replaces one */
	CHECK(admitted_count(large, 1) < 150);
	CHECK(admitted_count(large, 2) < 150); /* each has changed meanwhile */
	CHECK_EQ(admitted_count(large, 2), 1000);
	CHECK_EQ(admitted_count(large, 3), 1000); /* the keys are in demand */
	/* A long scan does not fill the filter. */
	for (int i = 1000; i < 201'000; i++)
		count += is_admitted(i, large, 1);
	CHECK(count < 40'000);
	blob_release(small);
	blob_release(large);
	answers_free(answers);
}

int
main(void)
{
	int fd = mkstemp(path);

	close(fd);
	writer = genpage_create(path);
	page = genpage_open(path);
	CHECK(page != NULL);
	RUN(test_stands);
	RUN(test_stale);
	RUN(test_trust);
	RUN(test_no_page);
	RUN(test_not_cached);
	RUN(test_replaced);
	RUN(test_bounds);
	RUN(test_aging);
	RUN(test_equal_answers_are_kept_once);
	RUN(test_answers_of_watchers);
	RUN(test_large_answers_wait_for_a_second_read);
	RUN(test_backlog);
	genpage_close(page);
	unlink(path);
	return (tap_done());
}
