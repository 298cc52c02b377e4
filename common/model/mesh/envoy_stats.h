/* The keys of Proxy.Config that shape Envoy's statistics. httpd reads them for
 * the listeners, and `connect envoy` for the tags of the bootstrap. */
#ifndef COMMON_MODEL_ENVOY_STATS_H
#define COMMON_MODEL_ENVOY_STATS_H

/* The key that chooses the names, and its two values. */
#define ENVOY_STATS_NAMES "envoy_stats_names"
#define ENVOY_STATS_OLDER "consul-1.8"
#define ENVOY_STATS_NEWER "consul-1.14"

#define ENVOY_STATS_BY_METHOD "envoy_stats_grpc_by_method"

#endif
