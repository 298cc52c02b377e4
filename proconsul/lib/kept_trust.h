/*
 * Reads the record of trust that the agent of this machine keeps.
 *
 * Trust  raftd owns its folder, and we run as root. So no link is followed
 *        there, and nothing of the record may be printed
 * Tests  tests/system/enroll/enroll_replace_test.py, life_test.py
 */
#ifndef PROCONSUL_KEPT_TRUST_H
#define PROCONSUL_KEPT_TRUST_H

#include "common/model/enroll_types.h"

struct arena;

/* Returns a descriptor of the folder that has RAFT_FILE_TRUST, or -1. */
int kept_trust_open_folder(const char *data_dir, struct arena *);
/* Returns an empty record if it cannot be read, as the agent does. */
struct kept_trust kept_trust_read(const char *data_dir, struct arena *);

#endif
