/*
 * Compares this server's settings with those of the other servers. Each server
 * judges only itself, so a change of leader changes nothing.
 *
 * A key differs unless most of the servers that report it have our value. It is
 * lax once it has been weaker here than at any other server for an hour. That
 * hour begins again whenever a rolling change reaches a further server.
 *
 * Tests  tests/catalogd/settings_test.c,
 *        tests/system/status/settings_comparison_test.py
 */
#ifndef CATALOGD_CORE_SETTINGS_H
#define CATALOGD_CORE_SETTINGS_H

#include "common/base/clock.h"
#include "common/model/status_faults.h"

#define SETTINGS_PATIENCE SECONDS(3600)

/* The keys that are weaker here than elsewhere. It begins as zeros. */
struct weak_keys {
	struct weak_key {
		uint64_t key_hash;
		uint64_t witness_hash; /* of the name of a stricter server */
		size_t most_stricter, most_alike; /* servers seen at once */
		struct instant since;
		bool is_lax;
	} items[STATUS_SETTINGS_MAX];
	size_t count;
};

/* The causes of the conditions settings-differ and server-lax. */
struct settings_verdict {
	struct slice_list differing, lax;
};

/* Take the settings of a round. The result is in the arena. */
struct settings_verdict settings_judge(struct weak_keys *,
    const struct status_cluster *, struct instant now, struct arena *);

#endif
