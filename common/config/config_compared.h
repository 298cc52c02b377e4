/*
 * The keys that servers compare, which config_rows.h marks COMPARED or
 * ENFORCED. Each is reported by one daemon that uses it, since daemons restart
 * singly and may then differ in their values.
 *
 * Tests  tests/system/status/settings_comparison_test.py
 */
#ifndef COMMON_CONFIG_COMPARED_H
#define COMMON_CONFIG_COMPARED_H

#include "config_changes.h"

struct status_raised;

enum config_mark { CONFIG_UNMARKED, CONFIG_COMPARED, CONFIG_ENFORCED };

enum config_mark config_compared_mark(const struct config_doc *);
/* Set out->settings to the values in effect that this daemon reports. The list
 * is in the arena, and its texts are lent by the configuration. */
void config_compared_list(const struct config *, enum daemon_id, struct arena *,
    struct status_raised *out);

#endif
