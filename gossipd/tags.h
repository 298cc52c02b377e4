/*
 * Consul's tags: what an agent says about itself to all members.
 *
 * Source  docs/consul/gossip.md 9.5 and 13.1
 */
#ifndef GOSSIPD_TAGS_H
#define GOSSIPD_TAGS_H

#include "common/base/wiring.h"
#include "common/config/config.h"
#include "common/model/trouble_tag.h"

/* The tags that change while the agent runs. */
struct told_tags {
	bool are_acls_ready; /* the agent has left their legacy mode */
	bool has_ft_si;	     /* intentions are served as entries */
	bool is_restarting;  /* common/model/restart.h */
	bool is_clone;	     /* common/model/clone.h */
	char log_id[17];     /* of a server's Raft log; "": none */
	char move[80];	     /* common/model/move_key.h; "": none */
	char trust[17];	     /* common/model/enroll_types.h; "": none */
	bool is_missing[DAEMON_COUNT];		  /* missing.h */
	char faults[TROUBLE_TAG_BYTES_MAX + 1];	  /* trouble.h; "": none */
	char warnings[TROUBLE_TAG_BYTES_MAX + 1]; /* likewise */
};

/* This agent's tags, in bytewise order of their names; lent by the
 * arguments. */
struct pair_list tags_of_config(const struct config *, bool is_wan,
    const struct told_tags *, struct arena *);
/* Encode tags as a member's meta: the byte ff and a map. */
void tags_encode(const struct pair_list *, struct buf *);
/* Decode a meta, sorted by name. A malformed tag ends the list. */
struct pair_list tags_of_meta(struct slice meta, struct arena *);

#endif
