/* Advice about the user of scripts; see script_user.h. */
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/daemon/privsep.h"
#include "common/log/log.h"
#include "script_user.h"

/* With this number, the command takes effect without a restart. */
#define USERADD "useradd -r -u %u -d / -s /sbin/nologin %s"

/* What programs print if they cannot find their user. Others print its number.
 */
static const char *const signs[] = {
	"no attempt", /* pg_isready */
	"getpwuid",   /* Python, Perl */
	"passwd",     /* Node.js, and others that name the file */
	"unknown user",
};

static uid_t
runner_uid(void)
{
	return (privsep_declared(DAEMON_COUNT + HELPER_runner).uid);
}

static bool
is_listed(uid_t uid)
{
	FILE *file = fopen("/etc/passwd", "re");
	const struct passwd *user = NULL;

	if (file == NULL)
		return (false);
	while ((user = fgetpwent(file)) != NULL && user->pw_uid != uid)
		continue;
	fclose(file);
	return (user != NULL);
}

void
script_user_check(const struct config_keys *keys)
{
	uid_t uid;

	if (!keys->enable_script_checks && !keys->enable_local_script_checks)
		return;
	uid = runner_uid();
	if (privsep_may_change_users() && !is_listed(uid))
		log_warn("agent",
		    "/etc/passwd lacks the user of scripts, so programs such "
		    "as "
		    "ssh and pg_isready fail",
		    "user=%u remedy=\"" USERADD "\"", (unsigned)uid,
		    (unsigned)uid, helper_rows[HELPER_runner].user);
}

static bool
contains(struct slice text, const char *part)
{
	return (text.size > 0 &&
		memmem(text.data, text.size, part, strlen(part)) != NULL);
}

static bool
has_sign(struct slice output, uid_t uid)
{
	char number[16];

	for (size_t i = 0; i < COUNT_OF(signs); i++)
		if (contains(output, signs[i]))
			return (true);
	snprintf(number, sizeof(number), "%u", (unsigned)uid);
	return (contains(output, number));
}

bool
script_user_explain(struct slice output, struct buf *advice)
{
	uid_t uid = geteuid();

	if (!has_sign(output, uid) || is_listed(uid) || uid != runner_uid())
		return (false);
	buf_printf(advice,
	    "Scripts run as the user %u, which /etc/passwd lacks. If the "
	    "program needs its user, run as root: " USERADD,
	    (unsigned)uid, (unsigned)uid, helper_rows[HELPER_runner].user);
	return (true);
}
