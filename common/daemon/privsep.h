/*
 * Privileges: the only place that may change users, Landlock or seccomp.
 *
 * drop  become the user of wiring.h for good, without new privileges, not
 *       dumpable, and restricted by Landlock to the folders of wiring.h
 * lock  seccomp on every thread, after nanomsg has started its own
 *
 * The thread of the log (log_output.h) starts between the two, so that it has
 * no more privileges than its process.
 *
 * A daemon that may change users (as root, or with CAP_SETUID and CAP_SETGID)
 * becomes the user that wiring.h names. If the system has no such user (nothing
 * is installed yet), its uid and gid are PRIVSEP_UID_BASE + id, in the range
 * from which systemd takes its short-lived users. If it may not change users,
 * for example because systemd has started it as that very user, all daemons
 * keep theirs; everything else above still holds, and no capability is left.
 */
#ifndef COMMON_PRIVSEP_H
#define COMMON_PRIVSEP_H

#include <sys/types.h>

#include "common/config/config.h"
#include "common/base/wiring.h"

#define PRIVSEP_UID_BASE 61400

uid_t privsep_uid(enum daemon_id);
gid_t privsep_gid(enum daemon_id);
bool privsep_may_change_users(void);
/* The group that may read the configuration, the generation page and the
 * metrics pages; Landlock then limits each daemon to those that wiring.h lists.
 * Returns our own group if we are not a member and may not change that. */
gid_t privsep_page_gid(void);

/* fatal() if the kernel has a mechanism but refuses it; if the kernel lacks
 * one, the log says so once. Before dropping anything, privsep_drop() records
 * the privileges that will remain (powers_record.h). */
void privsep_drop(enum daemon_id, const struct config *, const char *run_dir);
void privsep_lock(enum daemon_id, const struct config *);

/* For the launcher. If root has started it, it stays root, to be able to
 * restart each daemon; it keeps only the capabilities that daemons need at
 * their start, and its children cannot have others, except those of setcap(8)
 * on its own file. Then it starts the thread of the log. */
void privsep_bound_launcher(void);
/* Get killed when our parent process dies, and exit if it is dead already. Only
 * for processes that the launcher or a helper has started: the kernel sends the
 * signal when the thread that started us ends, and a supervisor's thread, or a
 * shell, may end while we should go on. A change of users undoes this. */
void privsep_tie_to_parent(pid_t parent);

/* For healthd's helpers (wiring.h, HELPERS). The runner only changes its user,
 * because scripts may do whatever that user may. The prober is started by the
 * runner, so it has that user already; it applies the rest of drop and lock at
 * once. */
void privsep_drop_runner(void);
void privsep_confine_prober(void);
/* For gossipd's finder, once it has read its variables and files. */
void privsep_confine_finder(void);
/* For catalogd's helpers. The parser inherits the user, the limits and the
 * empty Landlock ruleset of the forker, and adds a narrower filter. */
void privsep_confine_forker(void);
void privsep_confine_parser(void);
/* For the relay of `connect proxy`: become a user of its own. Its filter has no
 * call that takes a path or an address, so it needs no Landlock. */
void privsep_confine_relay(void);
/* For `daemon sidecar`: become the user of sidecars, without capabilities, and
 * closed to the other processes of that user. */
void privsep_drop_sidecar(void);
/* For `raftd -check`: become this daemon's user, and keep only the system calls
 * for memory and for the descriptors that are open. */
void privsep_confine_reader(enum daemon_id);

/* For the audit: the privileges that the tables and this configuration give to
 * a subject, independent of the caller's user. `subject` is a daemon's id, or
 * DAEMON_COUNT + a helper's id. `record` gets the lines of powers_record.h from
 * "landlock" on. */
struct privsep_declared {
	uid_t uid;
	gid_t gid;
	gid_t page_gid; /* its only supplementary group, if has_page_group */
	bool has_page_group;
	bool is_confined; /* by Landlock and seccomp */
	bool has_users;	  /* false: only one user exists, as in a container */
};

struct privsep_declared privsep_declared(size_t subject);
void privsep_declare_record(size_t subject, const struct config *,
    const char *run_dir, struct buf *record);

#endif
