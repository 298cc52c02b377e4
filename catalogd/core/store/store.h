/*
 * The storage of the state, on which all other folders of the core build. It
 * keeps rows in order, and leaves the rules for changing them to those folders.
 *
 * The state is all the data that the servers replicate. It consists of tables,
 * and a table holds the rows of one kind, such as nodes or keys. A row is never
 * changed, only replaced. An order is a B+ tree that sorts the rows of a table
 * by one key, and a table may have several. A derived order is one that each
 * server builds for itself, so it is in no snapshot.
 *
 * An entry is one write in the Raft log, and its index is its position there.
 * The journal lists the rows that the entry being applied has changed, so that
 * the entry can be undone.
 *
 *	state.c         the tables in memory, and the journal
 *	tables.c        describes each table and its orders
 *	row.c           the struct of each kind of row
 *	packer.c        copies texts and lists into the allocation of a row
 *	btree.c         the copy-on-write B+ tree
 *	index.c         the index of the last change of each table and service
 *	derived.c       maintains the derived orders
 *	callers.c       finds the services that may call another
 *	ip_owners.c     ranks the claims of services to one address
 *	entry_pieces.c  joins a large entry from its pieces
 *	entry_stamp.c   the time and the author that the leader adds to an entry
 *	tree.c          an ordered set for things outside the state
 */
#ifndef CATALOGD_CORE_STORE_H
#define CATALOGD_CORE_STORE_H
#endif
