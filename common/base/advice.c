/* Errors about files; see advice.h. */
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "advice.h"

/* Reads /etc/passwd itself, because daemons must not load name services
 * (privsep_users.c). */
void
advice_put_user(struct buf *out, uid_t uid)
{
	FILE *file = fopen("/etc/passwd", "re");
	const struct passwd *user = NULL;

	while (file != NULL && (user = fgetpwent(file)) != NULL &&
	       user->pw_uid != uid)
		continue;
	if (user != NULL)
		buf_put_text(out, user->pw_name);
	else
		buf_printf(out, "%u", (unsigned)uid);
	if (file != NULL)
		fclose(file);
}

void
advice_put_group(struct buf *out, gid_t gid)
{
	FILE *file = fopen("/etc/group", "re");
	const struct group *group = NULL;

	while (file != NULL && (group = fgetgrent(file)) != NULL &&
	       group->gr_gid != gid)
		continue;
	if (group != NULL)
		buf_put_text(out, group->gr_name);
	else
		buf_printf(out, "%u", (unsigned)gid);
	if (file != NULL)
		fclose(file);
}

/* Quote a word for the shell, if needed. */
void
advice_put_word(struct buf *out, const char *word)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyz"
				    "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789/._-=:,@%+";

	if (*word != '\0' && strspn(word, plain) == strlen(word)) {
		buf_put_text(out, word);
		return;
	}
	buf_put_u8(out, '\'');
	for (; *word != '\0'; word++) {
		if (*word == '\'')
			buf_put_text(out, "'\\''");
		else
			buf_put_u8(out, (uint8_t)*word);
	}
	buf_put_u8(out, '\'');
}

enum err
advice_refuse(struct buf *why, const char *path, const char *what,
    const char *command, const char *on)
{
	buf_printf(why, "%s %s: run `%s ", path, what, command);
	advice_put_word(why, on);
	buf_put_text(why, "`");
	return (ERR_REFUSED);
}

enum err
advice_mode(struct buf *why, const char *path, const char *what, mode_t mode,
    const char *command)
{
	char text[128];

	snprintf(
	    text, sizeof(text), "%s (mode %04o)", what, (unsigned)mode & 07777);
	return (advice_refuse(why, path, text, command, path));
}

void
advice_put_chown(struct buf *out, uid_t uid, gid_t gid, const char *tree)
{
	buf_put_text(out, "`chown -R ");
	advice_put_user(out, uid);
	buf_put_u8(out, ':');
	advice_put_group(out, gid);
	buf_put_u8(out, ' ');
	advice_put_word(out, tree);
	buf_put_u8(out, '`');
}

void
advice_put_closed(struct buf *why, const char *path)
{
	char folder[PATH_MAX], what[64];
	struct buf user = { 0 };
	struct stat st;
	char *slash;

	if (*path != '/' ||
	    snprintf(folder, sizeof(folder), "%s", path) >= (int)sizeof(folder))
		return;
	for (slash = strchr(folder + 1, '/'); slash != NULL;
	     slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		if (access(folder, X_OK) != 0)
			break;
		*slash = '/';
	}
	if (slash == NULL || stat(folder, &st) != 0)
		return;
	advice_put_user(&user, geteuid());
	snprintf(what, sizeof(what), "is closed to %s", buf_text(&user));
	buf_deinit(&user);
	buf_put_text(why, "; ");
	(void)advice_mode(why, folder, what, st.st_mode, "chmod o+x");
}

void
advice_put_other_log(struct buf *why, const char *data_dir)
{
	const char *folder = *data_dir != '\0' ? data_dir : "DATA_DIR";

	buf_put_text(why,
	    "servers that began as separate clusters cannot be "
	    "merged. Stop the one whose data you give up, empty it "
	    "with `mv ");
	advice_put_word(why, folder);
	buf_put_text(why, "/raft ");
	advice_put_word(why, folder);
	buf_put_text(why, "/raft.old` (or as its data_dir says), and start it "
			  "without -dev, -bootstrap or -bootstrap-expect=1");
}
