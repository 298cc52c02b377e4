/*
 * Who else can change or read a path. Each case changes one thing in a tree of
 * root's, in a mount namespace with users and groups of its own.
 */
#include <endian.h>
#include <errno.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "proconsul/audit/audit.h"
#include "tests/lib/tap.h"

#define ANN	  7001 /* is trusted */
#define BOB	  7002
#define POD	  7010 /* a trusted group without an entry */
#define FOREIGN	  7011 /* an empty group that untrusted processes have */
#define FILE_PATH "/tmp/t/d/f"

static const char accounts[] =
    "printf '%s::/:\\n' root:x:0:0 halt:x:7:0 ann:x:7001:7001 bob:x:7002:7002 "
    ">/tmp/passwd && "
    "printf '%s\\n' root:x:0: ann:x:7001: bob:x:7002: staff:x:7003: "
    "team:x:7004:ann,bob daemons:x:7011: >/tmp/group && "
    "mount --bind /tmp/passwd /etc/passwd && mount --bind /tmp/group "
    "/etc/group";

static const struct audit_trust trust = {
	.users = { { ANN }, 1 },
	.groups = { { POD }, 1 },
	.foreign_groups = { { FOREIGN }, 1 },
};
static struct arena arena;

struct change {
	const char *command;
	const char *finding; /* "": none */
};

/* clang-format off */
static const struct change writers[] = {
	{ "true", "" },
	{ "chown bob d/f", "user bob owns /tmp/t/d/f" },
	{ "chown bob d", "user bob owns /tmp/t/d" },
	{ "chmod 666 d/f", "anybody may write /tmp/t/d/f" },
	{ "chmod 777 .", "anybody may write /tmp/t" },
	{ "chmod 1777 d", "" },
	{ "chmod 1777 d; chown bob d", "user bob owns /tmp/t/d" },
	{ "chown -R ann:ann .; chmod -R g+w .", "" },
	{ "chmod g+w d", "" },
	{ "chgrp team d", "" },
	{ "chmod g+w d; chgrp staff d", "" },
	{ "chmod g+w d; chgrp 7010 d", "" },
	{ "chmod g+w d; chgrp team d", "group team may write /tmp/t/d" },
	{ "chmod g+w d; chgrp bob d", "group bob may write /tmp/t/d" },
	{ "chmod g+w d; chgrp 7099 d", "group 7099 may write /tmp/t/d" },
	{ "chmod g+w d; chgrp daemons d", "group daemons may write /tmp/t/d" },
	{ "mv d/f e; ln -s ../e/f d/f; chown -h bob d/f", "" },
	{ "mv d/f e; ln -s ../e/f d/f; chown -h bob d/f; chmod 1777 d",
	    "user bob owns /tmp/t/d/f" },
	{ "mv d/f e; ln -s ../e/f d/f; chown bob d", "user bob owns /tmp/t/d" },
	{ "mv d e; ln -s /tmp/t/e/d d; chown bob e", "user bob owns /tmp/t/e" },
	{ "chmod -R 777 d; mount --bind -o ro d d", "" },
	{ "chmod 777 .; mount --bind -o ro d d", "anybody may write /tmp/t" },
};

static const struct change readers[] = {
	{ "true", "anybody may read /tmp/t/d/f" },
	{ "chmod 711 d", "anybody may read /tmp/t/d/f" },
	{ "mount --bind -o ro d d", "anybody may read /tmp/t/d/f" },
	{ "chmod 750 .", "" },
	{ "mv d/f e; ln -s ../e/f d/f; chmod 700 d",
	    "anybody may read /tmp/t/e/f" },
	{ "chmod 640 d/f; chown ann:ann d/f", "" },
	{ "chmod 640 d/f; chgrp team d/f", "group team may read /tmp/t/d/f" },
	{ "chmod 600 d/f; chown bob d/f", "user bob owns /tmp/t/d/f" },
};
/* clang-format on */

/* Makes a new tree on top of the last one, and runs a command in it. */
static void
tree_make(const char *command)
{
	CHECK_EQ(mount("tree", "/tmp/t", "tmpfs", 0, "mode=755"), 0);
	CHECK_EQ(system(audit_text(&arena,
		     "set -e; cd /tmp/t; mkdir d e; : >d/f; %s", command)),
	    0);
}

static bool
finds(struct audit_access access, const char *expected)
{
	const char *found = access.finding != NULL ? access.finding : "";

	if (strcmp(found, expected) != 0)
		printf("# \"%s\" instead of \"%s\"\n", found, expected);
	return (access.error == 0 && strcmp(found, expected) == 0);
}

static struct audit_access
writer(const char *path)
{
	return (audit_access_writer(&arena, &trust, path));
}

static void
test_writers(void)
{
	for (size_t i = 0; i < COUNT_OF(writers); i++) {
		tree_make(writers[i].command);
		CHECK(finds(writer(FILE_PATH), writers[i].finding));
	}
}

static void
test_readers(void)
{
	for (size_t i = 0; i < COUNT_OF(readers); i++) {
		tree_make(readers[i].command);
		CHECK(finds(audit_access_reader(&arena, &trust, FILE_PATH),
		    readers[i].finding));
	}
}

static void
test_sticky_folder_admits_new_files(void)
{
	tree_make("chmod 1777 e");
	CHECK(finds(writer("/tmp/t/e/"), "anybody may write /tmp/t/e"));
	CHECK(writer("/tmp/t/e/missing").finding != NULL);
	CHECK(writer("/tmp/t/d/missing").finding == NULL);
}

static void
test_errors(void)
{
	tree_make("ln -s loop loop");
	CHECK_EQ(writer("/tmp/t/loop").error, ELOOP);
	CHECK_EQ(writer("/tmp/t/missing").error, ENOENT);
	CHECK_EQ(writer(FILE_PATH "/below").error, ENOTDIR);
}

/* Lets one more user write the file, whose group may only read it. */
static void
acl_grant(uint32_t uid)
{
	const uint16_t both = htole16(ACL_READ | ACL_WRITE);
	const struct {
		struct posix_acl_xattr_header head;
		struct posix_acl_xattr_entry entries[5];
	} acl = {
		{ htole32(POSIX_ACL_XATTR_VERSION) },
		{
		    { htole16(ACL_USER_OBJ), both, 0 },
		    { htole16(ACL_USER), both, htole32(uid) },
		    { htole16(ACL_GROUP_OBJ), htole16(ACL_READ), 0 },
		    { htole16(ACL_MASK), both, 0 },
		    { htole16(ACL_OTHER), 0, 0 },
		},
	};

	CHECK_EQ(setxattr(FILE_PATH, "system.posix_acl_access", &acl,
		     sizeof(acl), 0),
	    0);
}

static void
test_acls(void)
{
	const char *remedy;

	tree_make("chgrp team d/f");
	acl_grant(ANN);
	CHECK(finds(writer(FILE_PATH), ""));
	acl_grant(BOB);
	CHECK(finds(writer(FILE_PATH), "user bob may write " FILE_PATH));
	remedy = writer(FILE_PATH).remedy;
	CHECK(remedy != NULL && system(remedy) == 0);
	CHECK(finds(writer(FILE_PATH), ""));
}

int
main(void)
{
	if (unshare(CLONE_NEWNS) != 0 ||
	    mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount("tmp", "/tmp", "tmpfs", 0, NULL) != 0) {
		puts("1..0 # skip needs root");
		return (0);
	}
	umask(022);
	if (mkdir("/tmp/t", 0755) != 0 || system(accounts) != 0)
		return (1);
	RUN(test_writers);
	RUN(test_readers);
	RUN(test_sticky_folder_admits_new_files);
	RUN(test_errors);
	RUN(test_acls);
	arena_deinit(&arena);
	return (tap_done());
}
