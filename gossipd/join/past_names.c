/* The members of the last run; see past_names.h. */
#include "common/hash/hash.h"
#include "past_names.h"

void
past_names_keep(struct buf *names, const struct snapshot_past *past)
{
	for (size_t i = 0; i < past->count; i++) {
		uint64_t hash = hash_bytes(0, past->nodes[i].name);

		buf_put(names, &hash, sizeof(hash));
	}
}

bool
past_names_have(const struct buf *names, struct slice name)
{
	const uint64_t *all = (const void *)names->data;
	uint64_t hash = hash_bytes(0, name);

	for (size_t i = 0; i < names->size / sizeof(*all); i++)
		if (all[i] == hash)
			return (true);
	return (false);
}
