/*
 * Checks at a daemon's start that its files and folders exist, are open to its
 * user and are closed to others. Each error contains, in backquotes, the
 * command that corrects it, for root to run.
 *
 *	DATA and all above it    its user may enter, if the daemon is started as
 *	                         that user
 *	DATA/PART and all in it  its user may read and write; not mounted
 *	                         read-only. Without a launcher, it is that
 *	                         user's and closed to others, as are keys
 *	RUN/PEER                 catalogd's, 2710, the other end's group
 *	RUN/PEER/s               catalogd's, if the socket exists
 *	RUN/genpage              catalogd's, 2750, the group _proconsul
 *	RUN/metrics, RUN/powers  its user may write there, and owns the files
 *	                         that an earlier run of the daemon left
 *	configuration            its user may read it, if no launcher does
 *
 * The checks change nothing. `proconsul setup` makes the folders, and the
 * launcher, if it is root, changes the owner of what it finds
 * (proconsul/launcher/agent_place.h).
 *
 * Source  wiring.h
 */
#ifndef COMMON_PLACES_H
#define COMMON_PLACES_H

#include "common/config/config.h"
#include "common/base/wiring.h"

/* The daemon to check for, and how it was started. */
struct places {
	enum daemon_id id;
	const char *run_dir;
	int argc; /* flags of `consul agent` */
	char **argv;
	bool is_launched;
};

/* ERR_REFUSED, and *why: the fault and the command that corrects it. */
MUST_CHECK enum err places_check(
    const struct places *, const struct config *, struct buf *why);
/* Check the files and folders of the configuration, before they are read. */
MUST_CHECK enum err places_check_configuration(
    const struct places *, struct buf *why);

/* Give the files that the daemon has created as root in its data folders to its
 * user, who needs them at the next start. */
void places_hand_over(const struct places *, const struct config *);

/* May the daemon's user enter this folder and all folders above it? */
MUST_CHECK enum err places_check_way(
    const char *to, enum daemon_id, struct buf *why);

/* A folder of the data directory, and the user who needs it. */
struct places_part {
	const char *path;
	const char *tree; /* on which to advise `chown -R` */
	uid_t uid;
	gid_t gid;
	bool may_be_open; /* to others; the launcher closes it, or warns */
};

MUST_CHECK enum err places_check_part(
    const struct places_part *, struct buf *why);
/* Like places_check_part(), but check only what is in the folder. */
MUST_CHECK enum err places_check_inside(
    const struct places_part *, struct buf *why);
/* Append that `path` has another owner, and the command that corrects it. */
void places_put_owner(
    const struct places_part *, const char *path, uid_t is, struct buf *out);
/* The name of the i-th file that a daemon makes in RUN/metrics or RUN/powers,
 * for itself and its helpers; false after the last one. */
#define PLACES_NAME_MAX 64

bool places_file_name(enum daemon_id, size_t i, char out[PLACES_NAME_MAX]);

#endif
