/*
 * The `snapshot` commands.
 *
 * A snapshot is an archive with the state of the servers, in Consul's format. A
 * backup is a snapshot in a folder from which older ones are pruned. A proof
 * loads a snapshot without a cluster, to show that it can be restored. A child
 * is a confined catalogd or raftd that a command starts for such work.
 *
 *	snapshot_save.c     `snapshot save`
 *	snapshot_restore.c  `snapshot restore`
 *	snapshot_inspect.c  `snapshot inspect`
 *	snapshot_backup.c   `snapshot backup`
 *	snapshot_file.c     handles archives in files
 *	snapshot_consul.c   converts a snapshot so that Consul can load it
 *	snapshot_offline.c  makes one from the data directory of a stopped
 *	                    server
 *	snapshot_proof.c    makes a proof
 *	snapshot_child.c    runs a child, and exchanges frames with it
 */
#ifndef PROCONSUL_SNAPSHOT_H
#define PROCONSUL_SNAPSHOT_H
#endif
