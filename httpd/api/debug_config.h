/*
 * DebugConfig of /v1/agent/self: the agent's whole configuration, under the
 * names of Consul's RuntimeConfig.
 *
 * Secrets  always shown as "hidden", even if there is none
 * Source   docs/consul/http.md 7; agent/config/runtime.go (Sanitized); names
 *	    and order as Consul 1.8.7 prints them
 */
#ifndef HTTPD_DEBUG_CONFIG_H
#define HTTPD_DEBUG_CONFIG_H

#include "common/config/config.h"

/* Append a JSON object. */
void debug_config_put(const struct config *, struct buf *out);
/* Append the services or checks that the configuration defines, with defaults
 * filled in. */
void debug_services_put(const struct config *, struct buf *out);
void debug_checks_put(const struct config *, struct buf *out);
/* Append a list of `{}`: for watches and configuration entries, which may hold
 * credentials under any name. */
void debug_blanks_put(size_t count, struct buf *out);
void debug_ca_config_put(const struct config *, struct buf *out);

#endif
