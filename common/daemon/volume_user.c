/* The users of daemons on volumes that keep their owners; see volume_user.h. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/log/log.h"
#include "volume_user.h"

#define VARIABLE       "PROCONSUL_VOLUME_USER_%s"
#define NAME_BYTES_MAX 64

/* Global, because they must outlast the environment. */
static uid_t users[DAEMON_COUNT];
static bool is_known[DAEMON_COUNT];

void
volume_user_set(enum daemon_id id, uid_t uid)
{
	char name[NAME_BYTES_MAX], text[16];

	snprintf(name, sizeof(name), VARIABLE, daemon_name(id));
	snprintf(text, sizeof(text), "%u", (unsigned)uid);
	if (setenv(name, text, 1) != 0)
		fatal("cannot set %s: %s", name, strerror(errno));
}

void
volume_users_forget(void)
{
	char name[NAME_BYTES_MAX];

	for (enum daemon_id id = 0; id < DAEMON_COUNT; id++) {
		snprintf(name, sizeof(name), VARIABLE, daemon_name(id));
		unsetenv(name);
		is_known[id] = false;
	}
}

bool
volume_user_get(enum daemon_id id, uid_t *uid)
{
	char name[NAME_BYTES_MAX], *end;
	const char *text;

	snprintf(name, sizeof(name), VARIABLE, daemon_name(id));
	text = secure_getenv(name);
	if (text != NULL) {
		users[id] = (uid_t)strtoul(text, &end, 10);
		is_known[id] = end != text && *end == '\0';
	}
	if (is_known[id])
		*uid = users[id];
	return (is_known[id]);
}
