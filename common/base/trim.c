/* Returns unused memory to the kernel; see trim.h. */
#include <link.h>
#include <malloc.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

#include "trim.h"

/* Drop the pages of a read-only segment: the kernel reads them from the file
 * again. Those of a writable segment may differ from the file. */
static void
segment_trim(uintptr_t start, size_t size)
{
	uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
	uintptr_t first = start & ~(page - 1);
	uintptr_t end = (start + size + page - 1) & ~(page - 1);

	/* If this fails, the pages just stay. */
	(void)madvise((void *)first, end - first, MADV_DONTNEED);
}

/* The headers lie in the first segment, so that one goes last: reading them
 * again would bring back their page and those around it. */
static int
object_trim(struct dl_phdr_info *object, size_t size, void *arg)
{
	ElfW(Phdr) first = { .p_type = PT_NULL };

	(void)size;
	(void)arg;
	for (size_t i = 0; i < object->dlpi_phnum; i++) {
		const ElfW(Phdr) *segment = &object->dlpi_phdr[i];

		if (segment->p_type != PT_LOAD ||
		    (segment->p_flags & PF_W) != 0)
			continue;
		if (first.p_type == PT_NULL)
			first = *segment;
		else
			segment_trim(object->dlpi_addr + segment->p_vaddr,
			    segment->p_memsz);
	}
	if (first.p_type == PT_LOAD)
		segment_trim(object->dlpi_addr + first.p_vaddr, first.p_memsz);
	return (0);
}

void
trim_memory(void)
{
	(void)malloc_trim(0);
	(void)dl_iterate_phdr(object_trim, NULL);
}
