/*
 * Shares the names of resources; see names.h.
 *
 * Tests  tests/httpd/delta_test.c
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/xmalloc.h"
#include "common/hash/hash.h"
#include "names.h"

uint64_t
names_hash(const struct resource_names *names, struct slice text)
{
	return (hash_bytes(names->seed, text));
}

struct resource_name *
names_hold(struct resource_names *names, struct slice text)
{
	uint64_t id = names_hash(names, text);
	struct resource_name *name = idmap_get(&names->all, id);

	if (name == NULL) {
		name = xcalloc(1, sizeof(*name) + text.size);
		name->node.id = id;
		if (text.size > 0)
			memcpy(name + 1, text.data, text.size);
		name->text = slice(name + 1, text.size);
		idmap_put(&names->all, &name->node);
	}
	name->references++;
	return (name);
}

void
names_release(struct resource_names *names, struct resource_name *name)
{
	if (--name->references > 0)
		return;
	free(idmap_take(&names->all, name->node.id));
	if (names->all.count == 0)
		idmap_deinit(&names->all);
}
