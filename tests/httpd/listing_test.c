/* A list whose rows are reused has the bytes of one that is rendered whole. */
#include <stdlib.h>
#include <string.h>

#include "common/codec/msgpack.h"
#include "common/model/passing.h"
#include "httpd/api/render.h"
#include "httpd/ask/question.h"
#include "httpd/httpd.h"
#include "tests/lib/tap.h"

#define ROWS_MAX 400
#define ROOM	 ((size_t)1024 * 1024)

struct instance {
	unsigned id, version;
	bool is_failing;
};

static struct instance instances[ROWS_MAX];
static size_t count;
static unsigned last_id, seed = 1;
static uint64_t last_index;
static size_t printed; /* rows that the renderer has seen */
static struct arena arena;
static struct gzip *gzip;
static struct config config;
static struct httpd httpd = { .daemon = &(struct daemon){ .config = &config } };
static char datacenter[] = "dc1";
static struct asking asking = { .httpd = &httpd, .datacenter = datacenter };

static size_t
below(size_t end)
{
	return ((size_t)rand_r(&seed) % end);
}

static void
render_instances(const struct view *view, const void *const *replies,
    struct arena *unused, struct response *out)
{
	const struct indexed_check_service_nodes *reply = replies[0];
	size_t kept = reply->nodes.count;

	(void)unused;
	printed += kept;
	render_meta_consistency(view, &reply->meta, out);
	if ((view->flags & VIEW_PASSING) != 0)
		kept = passing_keep(reply->nodes.items, kept);
	render_list(
	    &check_service_node_type, reply->nodes.items, kept, &out->body);
}

static void
row_fill(const struct instance *from, struct check_service_node *to)
{
	struct pair *wan = arena_alloc(&arena, sizeof(*wan));

	*wan = (struct pair){ SLICE("wan"),
		arena_printf(&arena, "192.0.2.%u", from->version) };
	to->node = arena_alloc(&arena, sizeof(*to->node));
	to->node->node = arena_printf(&arena, "node<%u>", from->id);
	to->node->tagged_addresses = (struct pair_list){ wan, 1 };
	to->service = arena_alloc(&arena, sizeof(*to->service));
	to->checks.items = arena_alloc(&arena, sizeof(*to->checks.items));
	to->checks.count = 1;
	to->checks.items->status =
	    from->is_failing ? SLICE("critical") : SLICE("passing");
}

static struct reply *
reply_now(void)
{
	struct indexed_check_service_nodes all = { .meta.index = ++last_index };

	arena_reset(&arena);
	all.nodes.items = arena_array(&arena, count, sizeof(*all.nodes.items));
	all.nodes.count = count;
	for (size_t i = 0; i < count; i++)
		row_fill(&instances[i], &all.nodes.items[i]);
	return (reply_encode(&indexed_check_service_nodes_type, &all));
}

/* Render a reply: with the listing of this key, or whole if the key is NULL. */
static struct blob *
rendered(struct reply *reply, unsigned flags, const char *key)
{
	struct question q = { .asking = &asking,
		.view = { .render = render_instances,
		    .flags = flags | VIEW_LIST },
		.piece_count = 1,
		.pieces = { { .method = METHOD_Health_ServiceNodes,
		    .reply = reply } } };

	if (key != NULL)
		q.listing = listings_take(
		    &asking.listings, slice_of_text(key), reply->bytes.size);
	printed = 0;
	question_render(&q, &arena, gzip);
	if (q.listing != NULL)
		listings_put(&asking.listings, q.listing, reply, instant_now());
	buf_deinit(&q.error_text);
	return (q.blob);
}

/* Compare both ways, and release the reply. Returns how many rows were printed
 * with the listing; one more is for the headers. */
static size_t
check_same(struct reply *reply, unsigned flags, const char *key)
{
	struct blob *whole = rendered(reply, flags, NULL);
	struct blob *reused = rendered(reply, flags, key);

	CHECK(slice_equal(slice(whole->data, whole->size),
	    slice(reused->data, reused->size)));
	blob_release(whole);
	blob_release(reused);
	reply_release(reply);
	return (printed - 1);
}

static void
insert(size_t at, size_t more)
{
	memmove(instances + at + more, instances + at,
	    (count - at) * sizeof(*instances));
	count += more;
	while (more-- > 0)
		instances[at++] =
		    (struct instance){ ++last_id, 0, below(4) == 0 };
}

static void
erase(size_t at, size_t fewer)
{
	count -= fewer;
	memmove(instances + at, instances + at + fewer,
	    (count - at) * sizeof(*instances));
}

/* Drop all listings, and begin with so many instances. */
static void
begin(size_t first_count)
{
	listings_expire(&asking.listings,
	    instant_add(instant_now(), SECONDS(LISTING_IDLE_S)));
	CHECK_EQ(asking.listings.size, 0);
	count = 0;
	insert(0, first_count);
}

static void
change(void)
{
	size_t at = below(count + 1), most = below(8) == 0 ? ROWS_MAX : 3;
	size_t span = below(most + 1), left = count - at;

	switch (below(5)) {
	case 0:
		insert(at, span < ROWS_MAX - count ? span : ROWS_MAX - count);
		break;
	case 1:
		erase(at, span < left ? span : left);
		break;
	case 2:
		for (; span > 0 && at < count; span--)
			instances[at++].is_failing = most > 3 || below(2) == 0;
		break;
	case 3: /* a row is there twice, and out of order */
		if (at < count)
			instances[below(count)] = instances[at];
		break;
	default:
		if (at < count)
			instances[at].version++;
	}
}

static void
test_random_changes(void)
{
	static const unsigned flags[] = { 0, VIEW_PASSING, VIEW_PRETTY,
		VIEW_GZIP | VIEW_PASSING, VIEW_TRANSLATE | VIEW_REMOTE };

	for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
		for (int step = 0; step < 200; step++) {
			if (step % 50 == 0)
				begin(step % 100 == 0 ? 200 : 3);
			change();
			check_same(reply_now(), flags[i], "web");
		}
	}
}

static void
test_only_changes_are_printed(void)
{
	begin(300);
	CHECK_EQ(check_same(reply_now(), 0, "web"), 300);
	CHECK_EQ(check_same(reply_now(), 0, "web"), 0);
	instances[7].version++;
	CHECK_EQ(check_same(reply_now(), 0, "web"), 1);
	erase(10, 50);
	insert(100, 90);
	CHECK_EQ(check_same(reply_now(), 0, "web"), 90);
}

static void
test_all_rows_left_out(void)
{
	begin(5);
	for (size_t i = 0; i < count; i++)
		instances[i].is_failing = true;
	check_same(reply_now(), VIEW_PASSING, "web");
}

static void
test_malformed_replies(void)
{
	begin(3);
	for (size_t step = 0; step < 3000; step++) {
		struct reply *reply = reply_now();
		size_t at = below(reply->bytes.size);

		if (step % 4 == 0)
			reply->bytes.size = at;
		else if (step % 4 == 1)
			pack_nil(&reply->bytes);
		else
			reply->bytes.data[at] = (uint8_t)below(256);
		check_same(reply, 0, "web");
	}
}

static void
test_memory_is_bounded(void)
{
	begin(300); /* two of these fit */
	check_same(reply_now(), 0, "a");
	check_same(reply_now(), 0, "b");
	CHECK_EQ(check_same(reply_now(), 0, "a"), 0);
	check_same(reply_now(), 0, "c");
	CHECK(asking.listings.size <= ROOM);
	CHECK_EQ(check_same(reply_now(), 0, "a"), 0);
	CHECK_EQ(check_same(reply_now(), 0, "b"), 300);
	CHECK(listings_take(&asking.listings, SLICE("d"), ROOM) == NULL);
}

static void
test_same_read_twice_at_a_time(void)
{
	struct listing *first;
	struct reply *reply;
	size_t size;

	begin(100);
	check_same(reply_now(), 0, "web");
	size = asking.listings.size;
	first = listings_take(&asking.listings, SLICE("web"), 1);
	CHECK_EQ(check_same(reply_now(), 0, "web"), 100);
	reply = reply_now();
	listings_put(&asking.listings, first, reply, instant_now());
	reply_release(reply);
	CHECK_EQ(asking.listings.size, size);
}

int
main(void)
{
	gzip = gzip_new();
	listings_init(&asking.listings, slice_of_text(datacenter), ROOM);
	RUN(test_random_changes);
	RUN(test_only_changes_are_printed);
	RUN(test_all_rows_left_out);
	RUN(test_malformed_replies);
	RUN(test_memory_is_bounded);
	RUN(test_same_read_twice_at_a_time);
	return (tap_done());
}
