/* The defaults of config_rows.h, as the trees that files with these values
 * would give (config_tree.h). The trees live in the arena. */
#ifndef COMMON_CONFIG_DEFAULTS_H
#define COMMON_CONFIG_DEFAULTS_H

#include "common/codec/json.h"

struct json *config_defaults(struct arena *);
/* Returns only the values that -dev adds or replaces. */
struct json *config_dev_defaults(struct arena *);

#endif
