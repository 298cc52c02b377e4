/* Writes differences by check-and-set, in transactions; see kv_apply.h. */
#include "kv.h"
#include "kv_apply.h"
#include "kv_batch.h"
#include "proconsul/lib/doc.h"

#define CONFLICT "the key was modified by another client during the import"

enum outcome {
	OUTCOME_DONE,
	OUTCOME_REFUSED, /* nothing was written, and the reason was printed */
	OUTCOME_UNKNOWN, /* the reason was printed */
};

/* --- The order. --- */

static int
change_order(const void *left, const void *right)
{
	const struct difference *a = left, *b = right;

	if ((a->to == NULL) != (b->to == NULL))
		return (a->to == NULL ? 1 : -1);
	return (slice_compare(a->key, b->key));
}

/* The largest value goes first, so one that is too large is refused before any
 * other is written. Deletions go last, so a renamed key is never missing. */
static void
changes_sort(struct differences all)
{
	struct difference largest;
	size_t at = 0;

	qsort(all.items, all.count, sizeof(*all.items), change_order);
	for (size_t i = 0; i < all.count && all.items[i].to != NULL; i++)
		if (all.items[i].to->value.size > all.items[at].to->value.size)
			at = i;
	largest = all.items[at];
	memmove(all.items + 1, all.items, at * sizeof(largest));
	all.items[0] = largest;
}

/* --- Answers. --- */

static void
refusal_print(struct run *run, const struct difference *d, const char *reason)
{
	say_error("Error! Cannot %s %s: %s", d->to != NULL ? "write" : "delete",
	    kv_printable(run, d->key), reason);
}

/* Print the errors of a refused transaction. Returns false if it names none. */
static bool
errors_print(struct run *run, struct differences batch, struct slice body)
{
	const struct json *answer = run_parse(run, body);
	bool has_printed = false;

	buf_reset(&run->why);
	if (answer == NULL)
		return (false);
	DOC_FOREACH(error, json_get(answer, "Errors")) {
		size_t at = strtoul(doc_text(run, error, "OpIndex"), NULL, 10);
		const char *what = doc_text(run, error, "What");

		if (at >= batch.count)
			return (false);
		if (slice_ends_with(
			slice_of_text(what), SLICE("index is stale")))
			what = CONFLICT;
		refusal_print(run, &batch.items[at], what);
		has_printed = true;
	}
	return (has_printed);
}

/* Print run->why. */
static void
failure_print(struct run *run, struct differences batch)
{
	const char *first = kv_printable(run, batch.items[0].key);

	if (batch.count == 1)
		run_fail(run, "Error! Failed changing %s", first);
	else
		run_fail(run, "Error! Failed changing %s and %zu more", first,
		    batch.count - 1);
}

static enum outcome
answer_judge(
    struct run *run, struct differences batch, const struct response *r)
{
	bool is_single = batch.count == 1;

	if (r->status == 200 &&
	    slice_starts_with(r->body, is_single ? SLICE("true") : SLICE("{")))
		return (OUTCOME_DONE);
	if (r->status == 200 && slice_starts_with(r->body, SLICE("false"))) {
		refusal_print(run, batch.items, CONFLICT);
		return (OUTCOME_REFUSED);
	}
	if (r->status == 409 && errors_print(run, batch, r->body))
		return (OUTCOME_REFUSED);
	response_why(r, &run->why);
	failure_print(run, batch);
	return (r->status / 100 == 4 ? OUTCOME_REFUSED : OUTCOME_UNKNOWN);
}

/* Send as many changes as fit into one request, and cut *batch to those. */
static enum outcome
batch_send(struct kv_batches *batches, struct differences *batch)
{
	struct response response;

	if (kv_batch_send(batches, batch, &response) == ERR_OK)
		return (answer_judge(batches->run, *batch, &response));
	failure_print(batches->run, *batch);
	return (OUTCOME_UNKNOWN);
}

static void
batch_print(struct run *run, struct differences batch)
{
	qsort(batch.items, batch.count, sizeof(*batch.items), change_order);
	for (size_t i = 0; i < batch.count; i++)
		difference_print_done(
		    &batch.items[i], kv_printable(run, batch.items[i].key));
	fflush(stdout);
}

bool
kv_apply(struct run *run, struct differences all)
{
	struct kv_batches batches = {
		.run = run, .is_cas = true, .count_max = KV_BATCH_COUNT_MAX
	};

	if (all.count > 0)
		changes_sort(all);
	for (size_t done = 0; done < all.count;) {
		struct differences batch = { all.items + done,
			all.count - done };
		enum outcome outcome = batch_send(&batches, &batch);

		if (outcome != OUTCOME_DONE) {
			say_error("The import has made %zu of %zu changes%s. "
				  "To see what still differs, add -dry-run.",
			    done, all.count,
			    outcome == OUTCOME_UNKNOWN
				? run_printf(run, ", and perhaps %zu more",
				      batch.count)
				: "");
			return (false);
		}
		batch_print(run, batch);
		done += batch.count;
	}
	return (true);
}
