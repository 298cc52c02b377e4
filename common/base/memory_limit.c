/* The memory that this process may use; see memory_limit.h. */
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "file.h"
#include "memory_limit.h"

#define FILE_BYTES_MAX 65536

static void
lower(struct memory_limit *least, uint64_t bytes, const char *source)
{
	if (bytes > 0 && bytes < least->bytes)
		*least = (struct memory_limit){ bytes, source };
}

/* Returns the number after `label`, which begins a line, or 0. */
static uint64_t
number_after(const char *text, const char *label)
{
	for (const char *line = text; line != NULL; line = strchr(line, '\n')) {
		line += *line == '\n';
		if (strncmp(line, label, strlen(label)) == 0)
			return (strtoull(line + strlen(label), NULL, 10));
	}
	return (0);
}

/* Read one file of a cgroup and of all above it. A container may see only its
 * own cgroup, at the mount point, so missing folders are normal. The word "max"
 * reads as 0, which is no limit. */
static void
ancestors_read(struct memory_limit *least, const char *mount, const char *group,
    const char *name, const char *label)
{
	struct buf path = { 0 }, text = { 0 };
	const char *end = group + strlen(group);

	for (; end != NULL; end = memrchr(group, '/', (size_t)(end - group))) {
		buf_reset(&path);
		buf_reset(&text);
		buf_printf(
		    &path, "%s%.*s/%s", mount, (int)(end - group), group, name);
		if (file_read(buf_text(&path), FILE_BYTES_MAX, &text))
			lower(
			    least, number_after(buf_text(&text), label), name);
	}
	buf_deinit(&path);
	buf_deinit(&text);
}

/* memory.stat also shows the limits of cgroups that a container cannot see,
 * such as that of its task on ECS. */
static void
version_1_read(struct memory_limit *least, const char *mount, const char *group)
{
	ancestors_read(least, mount, group, "memory.limit_in_bytes", "");
	ancestors_read(
	    least, mount, group, "memory.stat", "hierarchical_memory_limit ");
}

struct memory_limit
memory_limit_of_cgroup(struct slice groups, const char *mount)
{
	struct memory_limit least = { UINT64_MAX, NULL };
	struct buf first = { 0 }, copy = { 0 };
	char *rest, *line;

	buf_printf(&first, "%s/memory", mount);
	buf_put_slice(&copy, groups);
	buf_put_u8(&copy, '\0');
	rest = (char *)copy.data;
	while ((line = strsep(&rest, "\n")) != NULL) {
		char *controllers, *name;

		(void)strsep(&line, ":"); /* the number of the hierarchy */
		controllers = strsep(&line, ":");
		if (line == NULL)
			continue;
		if (*controllers == '\0') {
			ancestors_read(&least, mount, line, "memory.max", "");
			ancestors_read(&least, mount, line, "memory.high", "");
		}
		while ((name = strsep(&controllers, ",")) != NULL)
			if (strcmp(name, "memory") == 0)
				version_1_read(&least, buf_text(&first), line);
	}
	buf_deinit(&first);
	buf_deinit(&copy);
	return (least);
}

/* LXC keeps its limit on a cgroup that the container cannot see. lxcfs shows it
 * in this file, but not in sysinfo(). */
static void
meminfo_read(struct memory_limit *least)
{
	struct buf text = { 0 };

	if (file_read("/proc/meminfo", FILE_BYTES_MAX, &text))
		lower(least, number_after(buf_text(&text), "MemTotal:") * 1024,
		    "MemTotal");
	buf_deinit(&text);
}

struct memory_limit
memory_limit(void)
{
	long pages = sysconf(_SC_PHYS_PAGES);
	struct memory_limit least;
	struct buf groups = { 0 };
	struct rlimit limit;

	/* A kernel without cgroups has no such file. */
	(void)file_read("/proc/self/cgroup", FILE_BYTES_MAX, &groups);
	least = memory_limit_of_cgroup(buf_slice(&groups), "/sys/fs/cgroup");
	buf_deinit(&groups);
	if (pages > 0)
		lower(&least, (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE),
		    "machine");
	meminfo_read(&least);
	if (getrlimit(RLIMIT_DATA, &limit) == 0 &&
	    limit.rlim_cur != RLIM_INFINITY)
		lower(&least, limit.rlim_cur, "RLIMIT_DATA");
	/* Libraries, and malloc()'s arena of 64 MiB for each thread, take
	 * addresses that never hold data. */
	if (getrlimit(RLIMIT_AS, &limit) == 0 &&
	    limit.rlim_cur != RLIM_INFINITY)
		lower(&least, limit.rlim_cur / 2, "RLIMIT_AS/2");
	return (least);
}
