/*
 * All that a daemon may ask of its reader, which is the launcher, `proconsul
 * daemon reader` under systemd, or the keeper under supervisord. The reader may
 * run as root, so it refuses and logs whatever this table does not allow.
 * configuration.h describes the messages.
 *
 * The kernel tells who asks. The launcher and the keeper know a daemon by its
 * process ID, and the reader under systemd knows it by its user.
 *
 * Tests  tests/system/agent/reader_requests_test.py
 */
#ifndef COMMON_READER_REQUESTS_H
#define COMMON_READER_REQUESTS_H

#include "common/base/wiring.h"

/*
 * A process that can open the reader's socket, but is not known as a daemon.
 * That is root, as for `proconsul audit`, or the agent's own user, or a daemon
 * whose unit names another user. No secret of the configuration is withheld
 * from it, but it gets no file of TLS.
 */
#define READER_FROM_OTHERS FROM_BIT(DAEMON_COUNT)
#define READER_FROM_ALL	   ((READER_FROM_OTHERS - 1) | READER_FROM_OTHERS)
#define READER_FROM_TLS	   (FROM(raftd) | FROM(healthd) | FROM(httpd))

/*
 * One row per request.
 * code  the byte after the configuration's id. It never changes, because reader
 *       and daemons may be of different releases. FILES is sent without a byte
 * from  who may ask. The daemons of READER_FROM_TLS get only the files for
 *       which the configuration gives them a use
 */
/* clang-format off */
#define READER_REQUESTS(X)                                                     \
	/* id          code name           from                 what it gives */ \
	X(TLS,         0, "tls",           READER_FROM_TLS,     "the TLS files that last passed validation, with the private key") \
	X(TLS_CHECK,   1, "tls-check",     READER_FROM_ALL,     "whether the TLS files are usable") \
	X(TLS_WATCH,   2, "tls-watch",     READER_FROM_TLS,     "the TLS files as they are now, with the private key") \
	X(RESET,       3, "acl-reset",     FROM(catalogd),      "the index in the file acl-bootstrap-reset, which is then removed") \
	X(ACCEPTED,    4, "accepted",      READER_FROM_ALL,     "the configuration that last passed validation") \
	X(RELOAD,      5, "reload",        READER_FROM_ALL,     "the configuration, after its files were read and validated again") \
	X(FILES_WATCH, 6, "files-watch",   FROM(catalogd) | READER_FROM_OTHERS, "whether the configuration's files have changed") \
	X(FIND,        7, "find",          FROM(gossipd),       "the addresses that a configured cloud auto-join string resolves to") \
	X(FILES,       8, "files",         READER_FROM_ALL,     "the configuration's files as they are now")

enum reader_request {
#define X(id, code, name, from, gives) CONFIGURATION_##id = (code),
	READER_REQUESTS(X)
#undef X
	READER_REQUEST_COUNT
};
/* clang-format on */

#endif
