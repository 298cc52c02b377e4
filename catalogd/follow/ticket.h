/*
 * Tickets: a server's word on when the parts of its state have last changed.
 *
 * The counters of the generation page mean nothing to another agent. So a
 * server also notes, for each bucket, the last entry that changed it. That is
 * the same on all servers, except that a server which has loaded a snapshot
 * names the snapshot's index for all earlier changes.
 */
#ifndef CATALOGD_TICKET_H
#define CATALOGD_TICKET_H

#include "common/ipc/genpage.h"
#include "common/ipc/ipc.h"

#define TICKET_MALFORMED SLICE("a server has sent a malformed ticket")

struct catalogd;

struct ledger {
	uint64_t base; /* any bucket may have changed up to this entry */
	uint64_t changed[GENPAGE_BUCKETS];
};

static inline uint64_t
ledger_changed(const struct ledger *l, uint32_t bucket)
{
	return (l->changed[bucket] > l->base ? l->changed[bucket] : l->base);
}

/* Make a ticket for the present state, with these buckets and that of ACLs. */
void ticket_make(const struct catalogd *, const uint32_t *buckets, size_t count,
    struct arena *, struct view_ticket *);
/* Append the front of a reply that has a ticket. Its content must follow. */
void ticket_put(const struct view_ticket *, struct buf *);
/* Split such a reply. Returns false if it is another, or malformed. */
bool ticket_take(struct slice reply, struct arena *, struct view_ticket *,
    struct slice *content);
/* The same for the reply to Views.Check, which is a ticket alone. */
bool ticket_decode(struct slice reply, struct arena *, struct view_ticket *);

/* Append the request with this wish. */
void wish_put(const struct view_wish *, struct slice request, struct buf *);
/* Returns false if the call has no wish. The call lends the digest. */
bool wish_take(struct call *, struct view_wish *);

#endif
