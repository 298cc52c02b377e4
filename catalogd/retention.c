/* The bounds of the change log; see retention.h. */
#include "retention.h"
#include "catalogd.h"
#include "catalogd/core/changelog.h"
#include "common/data/log.h"

#define STREAMS_BYTES (16 << 20)
#define STREAMS_AGE   SECONDS(60)

bool
retention_has_history(const struct catalogd *c)
{
	const struct history_keys *keys = &c->daemon->config->keys.history;

	return (keys->max_bytes > 0 && keys->max_age.ns > 0);
}

/* A snapshot that a user restores gets a new index, so its log ends too early.
 * That is how every server knows that this past is not the one that readers
 * have seen. */
void
retention_loaded(
    struct catalogd *c, struct changelog_loader *loader, uint64_t index)
{
	if (loader->has_failed)
		log_warn("agent.server",
		    "cannot read the history in a snapshot, starting a new one",
		    "index=%ju", (uintmax_t)index);
	trash_add(&c->trash, &loader->later);
	if (changelog_end(c->state) == index)
		return;
	for (enum track t = 0; t < TRACK_COUNT; t++)
		trash_add(&c->trash, &c->state->orders[ORDER_CHANGES + t]);
	changelog_restart(c->state, index);
}

/* Age needs no timer: even on an idle server, Raft and autopilot cause a turn
 * every few seconds. */
void
retention_turn(struct catalogd *c)
{
	struct history_keys keys = { .max_age = STREAMS_AGE,
		.max_bytes = STREAMS_BYTES };
	struct wall oldest = wall_now();

	if (retention_has_history(c))
		keys = c->daemon->config->keys.history;
	oldest.seconds -= keys.max_age.ns / SECONDS(1).ns;
	if (changelog_trim(c->state, (size_t)keys.max_bytes, oldest))
		daemon_turn_again(c->daemon);
}
