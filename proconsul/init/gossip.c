/*
 * Keeps the gossip key in the operator's folder the same as the cluster's; see
 * init.h. A new key is in the record, as the next one, before it is anywhere
 * else. Each later step may be repeated, so the next run finishes a change.
 */
#include "init.h"
#include "proconsul/lib/doc.h"

#define KEYRING "/v1/operator/keyring"
/* A server waits for all members of one pool after another. */
#define KEYRING_TIMEOUT SECONDS(60)

/* Returns the keys of each pool, or NULL with run->why. */
static const struct json *
pools_get(struct run *run, bool is_local)
{
	struct request request;

	client_set_timeout(run->client, KEYRING_TIMEOUT);
	request_init(&request, &run->arena, "GET", KEYRING);
	if (is_local)
		request_param(&request, "local-only", "true");
	return (run_get(run, &request));
}

static bool
key_send(struct run *run, const char *method, const char *key)
{
	return (doc_ask(run, method, KEYRING, "",
		    doc_of_pair(run, "Key", key)) != NULL);
}

/* Have all members use `key`, and forget all others that the pools list. */
static bool
keys_replace(struct run *run, const struct json *pools, const char *key)
{
	struct json *done = doc_of_pair(run, key, "");

	if (!key_send(run, "POST", key) || !key_send(run, "PUT", key))
		return (false);
	DOC_FOREACH(pool, pools) {
		DOC_FOREACH(one, json_get(pool, "Keys")) {
			const char *old = arena_text(&run->arena, one->key);

			if (json_get(done, old) == NULL &&
			    !key_send(run, "DELETE", old))
				return (false);
			doc_set_text(run, done, old, "");
		}
	}
	return (true);
}

static int
change_end(struct init *init)
{
	init->gossip_key = init->next_key;
	init->next_key = NULL;
	return (record_plan(init) || outputs_write(init));
}

int
gossip_key_change(struct init *init)
{
	struct run *run = init->run;
	const struct json *pools = pools_get(run, false);

	if (pools == NULL)
		return (run_fail(run, "The gossip key was not changed, since "
				      "not all members answer"));
	if (init->next_key == NULL)
		init->next_key = init_gossip_key_new(run);
	if (folders_save(init) != 0)
		return (1);
	if (!keys_replace(run, pools, init->next_key))
		return (run_fail(run, "Error changing the gossip key"));
	if (change_end(init) != 0)
		return (1);
	printf(
	    "==> Changed the gossip key in the cluster, and saved it in %s/\n"
	    "All running agents have the new key. Any agent that is down %s.\n",
	    init->folder,
	    init->is_of_enroll ? "must run `enroll join` again"
			       : "needs a new copy of its folder");
	return (0);
}

int
gossip_key_follow(struct init *init)
{
	struct run *run = init->run;
	const struct json *pools = pools_get(run, true), *used;

	/* A member that has just died must not keep its replacement out. */
	if (pools == NULL) {
		run_fail(run, "Warning: the gossip key could not be compared "
			      "with the cluster's");
		return (0);
	}
	used = json_get(doc_first(pools), "PrimaryKeys");
	if (doc_first(used) == NULL || json_get(used, init->gossip_key) != NULL)
		return (0);
	init->next_key = arena_text(&run->arena, doc_first(used)->key);
	if (folders_save(init) || change_end(init))
		return (1);
	printf("==> The cluster uses another gossip key than the one that "
	       "`init` had saved. The cluster's key is now saved in %s/\n",
	    init->folder);
	return (0);
}
