/* Sends changes of keys in batches; see kv_batch.h. */
#include <assert.h>

#include "kv.h"
#include "kv_batch.h"

constexpr size_t BATCH_BYTES_MAX = 512 * 1024; /* Consul's default, too */

static uint64_t
index_expected(const struct difference *d)
{
	return (d->from != nullptr ? d->from->modify_index : 0);
}

static void
operation_put(struct buf *body, const struct difference *d, bool is_cas)
{
	assert(is_cas || d->to != nullptr);
	if (is_cas)
		buf_printf(body, "{\"KV\":{\"Verb\":\"%s\",\"Index\":%" PRIu64,
		    d->to != nullptr ? "cas" : "delete-cas", index_expected(d));
	else
		buf_put_text(body, "{\"KV\":{\"Verb\":\"set\"");
	buf_put_text(body, ",\"Key\":");
	json_put_text(body, d->key);
	if (d->to != nullptr && d->to->flags != 0)
		buf_printf(body, ",\"Flags\":%" PRIu64, d->to->flags);
	/* An empty value is left out, so it is stored as that of `kv put`. */
	if (d->to != nullptr && d->to->value.size > 0) {
		buf_put_text(body, ",\"Value\":");
		json_put_base64(body, d->to->value);
	}
	buf_put_text(body, "}}");
}

/* Write a transaction of the first changes. Returns how many it has, which is
 * at least one. */
static size_t
transaction_put(struct buf *body, struct differences batch, bool is_cas)
{
	const struct api_kv_pair *first = batch.items[0].to;
	size_t count;

	/* A change that is sent alone need not be encoded. */
	if (batch.count == 1 ||
	    (first != nullptr && first->value.size > BATCH_BYTES_MAX))
		return (1);
	for (count = 0; count < batch.count; count++) {
		size_t size = body->size;

		buf_put_u8(body, count == 0 ? '[' : ',');
		operation_put(body, &batch.items[count], is_cas);
		if (count > 0 && body->size >= BATCH_BYTES_MAX) {
			body->size = size;
			break;
		}
	}
	buf_put_u8(body, ']');
	return (count);
}

/* A single change needs no transaction, in which base64 would keep the largest
 * values from fitting. */
static void
request_init_single(struct request *r, struct arena *arena,
    const struct difference *d, bool is_cas)
{
	request_init_key(r, arena, d->to != nullptr ? "PUT" : "DELETE", d->key);
	if (is_cas)
		request_param_uint(r, "cas", index_expected(d));
	if (d->to == nullptr)
		return;
	if (d->to->flags != 0)
		request_param_uint(r, "flags", d->to->flags);
	r->body = d->to->value;
}

static enum err
batch_ask(const struct kv_batches *batches, struct differences *batch,
    struct response *response)
{
	struct run *run = batches->run;
	struct buf body = {};
	struct request request;
	enum err err;

	if (batch->count > batches->count_max)
		batch->count = batches->count_max;
	batch->count = transaction_put(&body, *batch, batches->is_cas);
	if (batch->count == 1) {
		request_init_single(
		    &request, &run->arena, batch->items, batches->is_cas);
	} else {
		request_init(&request, &run->arena, "PUT", "/v1/txn");
		request.body = buf_slice(&body);
	}
	err = client_ask(run->client, &request, response, &run->why);
	buf_deinit(&body);
	return (err);
}

enum err
kv_batch_send(struct kv_batches *batches, struct differences *batch,
    struct response *response)
{
	assert(batch->count > 0);
	for (;;) {
		enum err err = batch_ask(batches, batch, response);

		if (err != ERR_OK || response->status != 413 ||
		    batch->count == 1)
			return (err);
		batches->count_max = batch->count / 2;
	}
}
