/* The steps of daemon_main() that give a daemon its configuration. daemon.h has
 * daemon_reload(). */
#ifndef COMMON_DAEMON_CONFIGURE_H
#define COMMON_DAEMON_CONFIGURE_H

#include "daemon.h"

/* Connect to the reader of the configuration, if there is one. */
void configure_connect(struct daemon *);
/* Set d->config; fatal() on failure. */
void configure_start(struct daemon *);

#endif
