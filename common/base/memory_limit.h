/*
 * Finds out how much memory this process may use before it is killed, or
 * before malloc() fails.
 *
 * Sandbox  reads /proc and /sys, so a daemon calls it before its sandbox closes
 * Source   the kernel's cgroup-v2.rst and cgroup-v1/memory.rst, getrlimit(2)
 * Tests    tests/common/memory_limit_test.c, tests/system/http/quota_test.py
 */
#ifndef COMMON_MEMORY_LIMIT_H
#define COMMON_MEMORY_LIMIT_H

#include "bytes.h"

struct memory_limit {
	uint64_t bytes;
	const char *source; /* such as "RLIMIT_DATA"; NULL: no limit */
};

/* Returns the least of the machine's memory, what /proc/meminfo shows of it,
 * the limits of our cgroup, and the resource limits. */
struct memory_limit memory_limit(void);
/* Returns the least limit of a cgroup and of those above it. `groups` is the
 * text of /proc/self/cgroup, and `mount` stands for /sys/fs/cgroup. */
struct memory_limit memory_limit_of_cgroup(
    struct slice groups, const char *mount);

/* Returns how much more this process could hold if it were alone in its cgroup
 * and on the machine. The resource limits do not count. */
uint64_t memory_headroom(void);

/* Returns how many bytes can be taken now without pressing other processes: the
 * least that the machine, our cgroup, or one above it has left. */
uint64_t memory_spare(void);
/* The same for the cgroups alone; UINT64_MAX if they have no limit. */
uint64_t memory_spare_of_cgroup(struct slice groups, const char *mount);

/* Asks the kernel to kill this process before the others if memory runs out.
 * That fails in silence if the host forbids it, or if we are not dumpable. */
void memory_yield(void);

#endif
