/*
 * All that the configuration needs to know about the machine.
 *
 * The parser makes no other system call for these facts. So it can run in a
 * process that has no access to the machine, and asks its parent instead
 * (docs/internals/parents.md).
 *
 * Daemons may write below the data directory, and the process that looks there
 * may be root. So no answer follows a link in a daemon's folder, or reads more
 * of a daemon's file than a header of a fixed size.
 */
#ifndef COMMON_CONFIG_HOST_H
#define COMMON_CONFIG_HOST_H

#include "common/base/bytes.h"

/* The numbers travel between processes, so new facts go at the end. */
enum host_fact {
	HOST_NAME,
	HOST_DESCRIPTORS,    /* the limit at the start, as a be64 */
	HOST_PRIVATE_IPV4,   /* the address, or why there is not just one */
	HOST_PUBLIC_IPV6,    /* likewise */
	HOST_INTERFACES,     /* an array of struct interface */
	HOST_DATA_DIR,	     /* nothing, or why the folder is unusable */
	HOST_NODE_ID,	     /* the beginning of the file node-id */
	HOST_NODE_ID_ADVICE, /* what to do if that file may not be read */
	HOST_MEMBERS,	     /* ENOENT if Serf's snapshot is missing or empty */
	HOST_KEYRING,	     /* 0 if gossipd has saved a keyring */
	HOST_RAFT_LOG,	     /* ENOENT if there is no Raft log of ours */
	HOST_FACT_COUNT,
};

/* Appends a fact. Returns 0, or an errno. */
typedef int host_ask_fn(enum host_fact, const char *data_dir, struct buf *);

/* Looks at the machine, unless host_delegate() was called. */
host_ask_fn host_ask;
/* The same, for a fact of which only the result counts. */
int host_check(enum host_fact, const char *data_dir);
/* Looks at the machine, but returns EPERM for the facts that a reload does not
 * need. So it reads nothing that a daemon wrote. */
host_ask_fn host_ask_for_reload;
/* From now on, this function answers in place of the machine. */
void host_delegate(host_ask_fn *);
/* From now on, a reload looks at nothing in the data directory, whose disk may
 * hang. It gets this node ID, and EPERM for HOST_MEMBERS. Both facts matter
 * only at the start. */
void host_keep_start(const char *node_id, int node_id_error);

struct arena;
struct interface_list;
/* Fills the list with items in the arena. */
void host_interfaces(struct interface_list *, struct arena *);

#endif
