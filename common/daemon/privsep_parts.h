/* Shared by the files privsep*.c; not for others. */
#ifndef COMMON_PRIVSEP_PARTS_H
#define COMMON_PRIVSEP_PARTS_H

#include <seccomp.h>
#include <sys/types.h>

#include "common/config/config.h"
#include "common/base/wiring.h"

struct privsep_ids {
	uid_t uid;
	gid_t gid;
};

struct privsep_scope {
	size_t id;		      /* the program's number; see below */
	const struct daemon_row *row; /* lent */
	const struct config *config;  /* lent */
	const char *run_dir;	      /* lent */
};

/* The programs of privsep_calls.h: the daemons by their ids, then the
 * others. */
#define PRIVSEP_PROBER	      DAEMON_COUNT
#define PRIVSEP_RELAY	      (DAEMON_COUNT + 1)
#define PRIVSEP_FORKER	      (DAEMON_COUNT + 2)
#define PRIVSEP_PARSER	      (DAEMON_COUNT + 3)
#define PRIVSEP_PROGRAM_COUNT (DAEMON_COUNT + 4)

/* The number of the runner's user, for PRIVSEP_UID_BASE. The numbers before it
 * belong to the daemons and to the group of the pages. */
#define HELPER_NUMBER  (DAEMON_COUNT + 1)
#define RELAY_NUMBER   (DAEMON_COUNT + 2)
#define SIDECAR_NUMBER (DAEMON_COUNT + 3)
#define FINDER_NUMBER  (DAEMON_COUNT + 4)
#define CHECKER_NUMBER (DAEMON_COUNT + 5)

/* Set when this process enters its sandbox, where it cannot be traced. */
extern bool privsep_is_confined;

/* Calls prctl(), and fatal() with "cannot WHAT" if that fails. */
void privsep_flag_set(int option, unsigned long value, const char *what);

/* Returns the ids of the user with this name, or PRIVSEP_UID_BASE + number if
 * the system has no such user. If we may not change users, privsep_ids_of()
 * returns our own ids instead, but privsep_ids_named() does not. */
struct privsep_ids privsep_ids_of(const char *name, size_t number);
struct privsep_ids privsep_ids_named(const char *, size_t);
gid_t privsep_page_gid_named(void);
/* Returns whether there is more than one user. A container may have only
 * one. */
bool privsep_users_are_mapped(void);
/* Become this user for good, if we may change users, and drop all
 * capabilities. Only those of `bounding` stay in the bounding set. Here and
 * below, a set has a bit for each capability. */
void privsep_become(struct privsep_ids, bool has_page_group, uint64_t bounding);
/* Like privsep_become(), with these supplementary groups. */
void privsep_become_member(
    struct privsep_ids, const gid_t *groups, size_t count, uint64_t bounding);
/* Changes the user and the groups, if we may change users. */
void privsep_ids_set(struct privsep_ids, const gid_t *groups, size_t count);
/* Drops all capabilities but `kept` from the bounding set, if we have
 * CAP_SETPCAP. */
void privsep_bounding_keep(uint64_t kept);
/* Drops all capabilities but `kept` from the permitted, effective and
 * inheritable sets. For root, none stays inheritable. Returns false, with
 * errno, if a service manager forbids that. */
bool privsep_capabilities_keep(uint64_t kept);
/* Returns whether this process has the capability in its effective set. */
bool privsep_has_capability(int);
/* Returns what must stay in the bounding set of a process that starts the
 * single file again, if setcap(8) was used on that. With no_new_privs, no
 * program gets these capabilities. */
uint64_t privsep_own_file_needs(void);

/* Make a Landlock ruleset for privsep_landlock_restrict(), and append its lines
 * to the record. If `is_ours` is false, only the record is written. Returns -1
 * if there is no ruleset, as when the kernel has no Landlock. */
int privsep_landlock_prepare(
    const struct privsep_scope *, bool is_ours, struct buf *record);
void privsep_landlock_restrict(int ruleset);

/* Installs the program's seccomp filter on every thread. If `reaches_out` is
 * true, the filter also allows the calls marked `r` in privsep_calls.h. */
void privsep_seccomp(size_t program, bool reaches_out);
/* Returns the filter that privsep_seccomp() installs on an architecture
 * (SCMP_ARCH_*). The caller releases it. */
scmp_filter_ctx privsep_seccomp_filter(
    uint32_t architecture, size_t program, bool reaches_out);
void privsep_seccomp_put(size_t program, bool reaches_out, struct buf *record);

/* Installs a filter on the calling thread that takes the action `listed` for
 * these calls and `otherwise` for the rest. It works where a unit of systemd
 * forbids seccomp(2). Returns 0, also if the kernel lacks seccomp, or an
 * errno. */
int privsep_seccomp_list(const char *const *names, size_t count,
    uint32_t listed, uint32_t otherwise);

/* Sets the program's resource limits. `is_late` selects those that must wait
 * until all threads are started. */
void privsep_limits_set(size_t program, bool is_late);
/* These append resource limits to the record. The first appends the limits that
 * will be in force, and the second those that the table declares. */
void privsep_limits_put(size_t program, struct buf *record);
void privsep_limits_declare(size_t program, struct buf *record);

#endif
