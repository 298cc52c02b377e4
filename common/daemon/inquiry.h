/*
 * The flags with which a daemon answers a question and exits: -h prints its
 * help, -V its release, and -n checks its configuration. They need neither root
 * nor a run directory, and create no file.
 *
 * -n reads the files from the disk, since the reader (configuration.h) would
 * give the ones that it has accepted last.
 *
 * Tests  tests/system/agent/daemon_flags_test.py
 */
#ifndef COMMON_DAEMON_INQUIRY_H
#define COMMON_DAEMON_INQUIRY_H

#include "daemon.h"

/* Returns only if the command line has none of these flags. */
void inquiry_answer(struct daemon *, int argc, char **argv);

#endif
