/* The name of a run directory that the launcher has made begins with this. */
#ifndef COMMON_DAEMON_RUN_PREFIX_H
#define COMMON_DAEMON_RUN_PREFIX_H

#define RUN_PREFIX "proconsul-"

#endif
