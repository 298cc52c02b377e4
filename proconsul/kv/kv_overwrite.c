/* Writes a list of pairs; see kv_overwrite.h. */
#include <unictype.h>

#include "common/base/utf8.h"
#include "kv.h"
#include "kv_batch.h"
#include "kv_overwrite.h"

/* A longer key may exceed a limit of the agent or of a proxy for URLs. */
constexpr size_t USUAL_KEY_BYTES_MAX = 1024;
/* For a larger value, base64 and JSON cost more than a request of its own. */
constexpr size_t SMALL_VALUE_BYTES_MAX = 64 * 1024;

/* --- The pairs of a batch. --- */

/* Returns whether a text is UTF-8 that Go's unicode.IsPrint accepts. */
static bool
is_printable(struct slice text)
{
	constexpr uint32_t visible = UC_CATEGORY_MASK_L | UC_CATEGORY_MASK_M |
				     UC_CATEGORY_MASK_N | UC_CATEGORY_MASK_P |
				     UC_CATEGORY_MASK_S;

	for (size_t size; text.size > 0; text = slice_tail(text, size)) {
		int32_t rune = utf8_decode(text, &size);

		if (rune == UTF8_ERROR ||
		    (rune != ' ' && !uc_is_general_category_withtable(
					(ucs4_t)rune, visible)))
			return (false);
	}
	return (true);
}

/* Returns whether a key has no "//", and no "." or ".." between slashes. */
static bool
is_clean_path(struct slice key)
{
	while (key.size > 0) {
		size_t end = slice_find(key, '/', 0);
		struct slice part =
		    end == SIZE_MAX ? key : slice_head(key, end);

		if (part.size == 0 || slice_is(part, ".") ||
		    slice_is(part, ".."))
			return (false);
		key = slice_tail(key, end == SIZE_MAX ? key.size : end + 1);
	}
	return (true);
}

/* A transaction takes keys that /v1/kv/ refuses, and which could then not be
 * read or deleted there. Each doubtful key is sent alone, so that the agent
 * decides. */
static bool
may_share_batch(const struct difference *d)
{
	return (d->to->value.size <= SMALL_VALUE_BYTES_MAX &&
		d->key.size <= USUAL_KEY_BYTES_MAX && is_clean_path(d->key) &&
		is_printable(d->key));
}

/* A key that comes again begins another batch, so the history has each of its
 * values. */
static bool
is_repeated(const struct difference *writes, size_t at)
{
	for (size_t i = 0; i < at; i++)
		if (slice_equal(writes[i].key, writes[at].key))
			return (true);
	return (false);
}

/* Returns how many of the first writes may be one batch: at least one. */
static size_t
batch_count(const struct difference *writes, size_t left, size_t count_max)
{
	size_t count = 0;

	while (count < left && count < count_max &&
	       may_share_batch(&writes[count]) && !is_repeated(writes, count))
		count++;
	return (count > 0 ? count : 1);
}

/* --- Writing. --- */

/* Print run->why. */
static void
failure_print(struct run *run, struct differences batch)
{
	run_fail(run, "Error! Failed writing data for key %s",
	    say_text(&run->arena, batch.items[0].key));
	if (batch.count > 1)
		say_error("This key and the next %zu were sent in one "
			  "transaction, and may have been written.",
		    batch.count - 1);
}

/* Returns whether the status says that the request has had no effect. The
 * quota answers with 507. */
static bool
is_refusal(unsigned status)
{
	return (status / 100 == 4 || status == 507);
}

/* Write the first pairs of a batch, and cut it to those. After a refused
 * transaction all pairs are sent alone, which writes those before the refused
 * one, and gets the agent's reason for that. */
static bool
batch_write(struct kv_batches *batches, struct differences *batch)
{
	struct response response;
	enum err err = kv_batch_send(batches, batch, &response);

	if (err == ERR_OK && batch->count > 1 && is_refusal(response.status)) {
		batches->count_max = 1;
		err = kv_batch_send(batches, batch, &response);
	}
	if (err == ERR_OK && response.status == 200)
		return (true);
	if (err == ERR_OK)
		response_why(&response, &batches->run->why);
	failure_print(batches->run, *batch);
	return (false);
}

bool
kv_overwrite(struct run *run, struct api_kv_pairs pairs)
{
	struct kv_batches batches = { .run = run,
		.count_max = KV_BATCH_COUNT_MAX };
	size_t count = pairs.list.count;
	struct difference *writes =
	    arena_array(&run->arena, count + 1, sizeof(*writes));

	for (size_t i = 0; i < count; i++) {
		writes[i] = (struct difference){ .key = pairs.list.items[i].key,
			.to = &pairs.list.items[i] };
		if (kv_key_check(say_text(&run->arena, writes[i].key),
			&run->why) != ERR_OK) {
			failure_print(
			    run, (struct differences){ &writes[i], 1 });
			return (false);
		}
	}
	/* The first key goes alone. If the agent is out of reach or blocks
	 * /v1/kv/, the import then ends with no other key in doubt. */
	for (size_t done = 0; done < count;) {
		struct differences batch = { writes + done,
			batch_count(writes + done, count - done,
			    done == 0 ? 1 : batches.count_max) };

		if (!batch_write(&batches, &batch))
			return (false);
		for (size_t i = 0; i < batch.count; i++)
			printf("Imported: %s\n",
			    say_text(&run->arena, batch.items[i].key));
		done += batch.count;
	}
	return (true);
}
