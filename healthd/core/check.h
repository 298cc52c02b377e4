/*
 * Rules for a single check: its kind, what is valid in its definition, how many
 * results change its status, and how its output is cut. Only the counters have
 * state.
 *
 * Source  docs/consul/config.md 5, docs/consul/http.md 7.2; Consul agent/checks
 */
#ifndef HEALTHD_CHECK_H
#define HEALTHD_CHECK_H

#include "common/base/clock.h"
#include "common/model/rpc_types.h"

#define CHECK_INTERVAL_MIN   SECONDS(1)
#define CHECK_DEREGISTER_MIN SECONDS(60)
#define CHECK_REAP_INTERVAL  SECONDS(30)
#define CHECK_ALIAS_REFRESH  SECONDS(60)
/* The default timeouts: of checks without a command, and of those with one. */
#define CHECK_TIMEOUT	     SECONDS(10)
#define CHECK_SCRIPT_TIMEOUT SECONDS(30)

/* The upper limit for all configured sizes, so that an output fits into a
 * message. */
#define OUTPUT_BYTES_MAX ((size_t)128 * 1024)

/* The kinds that connect to an address come from the table CHECK_PROBES in
 * common/model/check_fields.h. */
/* clang-format off */
#define X(id, ...) CHECK_##id,
enum check_kind {
	CHECK_MAINTENANCE, /* has no definition */
	CHECK_TTL,
	CHECK_DOCKER,
	CHECK_SCRIPT,
	CHECK_ALIAS,
	CHECK_PROBES(X)
};
#undef X
/* clang-format on */

enum check_status {
	CHECK_PASSING,
	CHECK_WARNING,
	CHECK_CRITICAL,
};

enum check_kind check_kind_of(const struct check_type *);
const char *check_kind_text(enum check_kind);
/* Whether a helper process runs the check at intervals. */
bool check_is_probe(enum check_kind);
const char *check_status_text(enum check_status);
bool check_status_parse(struct slice, enum check_status *);

/* Returns whether the check may use TLS. An HTTP check always may, because a
 * redirect can lead to an https URL. */
bool check_may_use_tls(const struct check_type *);

/* Whether all fields are zero, which means that there is no check. */
bool check_is_empty(const struct check_type *);
/* Returns NULL if valid, else the text that follows "Invalid check: ". */
const char *check_validate(const struct check_type *);
/* Returns the time between the end of a run and the start of the next. */
struct duration check_interval(const struct check_type *);
struct duration check_timeout(const struct check_type *);
/* Returns how long the check may be critical before its service is
 * deregistered, or 0 if there is no limit. */
struct duration check_deregister_after(const struct check_type *);
/* Returns the limit for the output: the smaller of the agent's and the check's
 * own. */
size_t check_output_max(const struct check_type *, size_t agent_max);

/* Counts the results in a row, for success_before_passing and
 * failures_before_critical. The counters start at their thresholds, so the
 * first result sets the status at once. */
struct check_counts {
	int64_t success_threshold, failure_threshold;
	int64_t successes, failures;
};

void check_counts_init(struct check_counts *, const struct check_type *);
/* Count a result. Returns whether the check takes its status. A warning counts
 * as a success. */
bool check_counts_add(struct check_counts *, enum check_status);
/* Whether the failures so far reach failures_before_warning. */
bool check_counts_warn(const struct check_counts *, const struct check_type *);

/* Append the first `max` bytes of a TTL check's output, with a remark if it was
 * longer. */
void check_cut_note(struct slice note, size_t max, struct buf *out);
/* Append the output of an expired TTL check. */
void check_expired_text(struct slice last_output, struct buf *out);

#endif
