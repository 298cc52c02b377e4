/* The rules for metadata; see meta.h. */
#include <ctype.h>

#include "meta.h"

static bool
is_plain(struct slice key)
{
	for (size_t i = 0; i < key.size; i++)
		if (!isalnum(key.data[i]) && key.data[i] != '-' &&
		    key.data[i] != '_')
			return (false);
	return (true);
}

/* Returns what is wrong with the pair, or NULL. */
static const char *
pair_fault(const struct pair *pair, bool may_be_reserved)
{
	if (pair->key.size == 0)
		return ("Key cannot be blank");
	if (!is_plain(pair->key))
		return ("Key contains invalid characters");
	if (pair->key.size > META_KEY_BYTES_MAX)
		return ("Key is too long (limit: 128 characters)");
	if (!may_be_reserved && slice_starts_with(pair->key, SLICE("consul-")))
		return ("Key prefix 'consul-' is reserved for internal use");
	if (pair->value.size > META_VALUE_BYTES_MAX)
		return ("Value is too long (limit: 512 characters)");
	return (NULL);
}

/* `allowed` is the one reserved key that may appear, or NULL for all. */
static enum err
pairs_check(const struct pair_list *meta, const char *allowed, struct buf *why)
{
	if (meta->count > META_PAIRS_MAX)
		return (FAIL(why, ERR_INVALID,
		    "Node metadata cannot contain more than %d key/value pairs",
		    META_PAIRS_MAX));
	for (size_t i = 0; i < meta->count; i++) {
		const struct pair *pair = &meta->items[i];
		const char *fault = pair_fault(
		    pair, allowed == NULL || slice_is(pair->key, allowed));

		if (fault == NULL)
			continue;
		return (FAIL(why, ERR_INVALID,
		    "Couldn't load metadata pair ('%.*s', '%.*s'): %s",
		    SLICE_ARGS(pair->key), SLICE_ARGS(pair->value), fault));
	}
	return (ERR_OK);
}

enum err
meta_check(const struct pair_list *meta, struct slice kind, struct buf *why)
{
	return (pairs_check(meta,
	    slice_is(kind, "mesh-gateway") ? "consul-wan-federation" : "",
	    why));
}

enum err
meta_check_filter(const struct pair_list *meta, struct buf *why)
{
	return (pairs_check(meta, NULL, why));
}
