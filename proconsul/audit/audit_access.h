/*
 * Answers who, apart from root and some trusted users, can change or read a
 * path. It goes by owners, groups, modes and POSIX ACLs.
 *
 * Limits  the members of a group are those of its entry and of /etc/passwd
 * Source  path_resolution(7), acl(5)
 * Tests   tests/proconsul/audit_access_test.c
 */
#ifndef PROCONSUL_AUDIT_ACCESS_H
#define PROCONSUL_AUDIT_ACCESS_H

#include "common/base/arena.h"

#define AUDIT_TRUSTED_MAX 16

struct audit_ids {
	uint32_t items[AUDIT_TRUSTED_MAX];
	size_t count;
};

/* Root is always trusted, and so is a group with only trusted members. */
struct audit_trust {
	struct audit_ids users;
	/* These groups need no entry. Of others without one, anybody may be a
	 * member. */
	struct audit_ids groups;
	/* Untrusted processes have these groups, whatever their entries say. */
	struct audit_ids foreign_groups;
	/* A folder on the way that only the agent reaches, whatever its mode;
	 * or NULL. */
	const char *volume;
};

struct audit_access {
	int error; /* errno, if the path cannot be followed to its end */
	/* Like "user bob owns /opt"; NULL if no other user has access. */
	const char *finding;
	const char *remedy; /* a command */
};

/* Add an ID, unless the list has it. */
void audit_ids_add(struct audit_ids *, uint32_t id);
/* Returns the name of a user, or else the number. */
const char *audit_user_name(struct arena *, uint32_t uid);

/* Find the first file, folder or link by which another user can change what an
 * absolute path leads to. Adding a file changes a folder. A read-only mount
 * excuses a mode, but a closed folder above does not. */
struct audit_access audit_access_writer(
    struct arena *, const struct audit_trust *, const char *path);
/* Find another user who may read a file. There is none if a folder above it
 * lets only trusted users in. */
struct audit_access audit_access_reader(
    struct arena *, const struct audit_trust *, const char *path);

#endif
