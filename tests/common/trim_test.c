/* Pages that trim_memory() returns to the kernel. */
#include <fcntl.h>
#include <link.h>
#include <stdint.h>
#include <unistd.h>

#include "common/base/trim.h"
#include "tests/lib/tap.h"

#define PAGE_PRESENT (UINT64_C(1) << 63) /* proc(5), pagemap */

static int
headers_note(struct dl_phdr_info *program, size_t size, void *address)
{
	(void)size;
	*(uintptr_t *)address = (uintptr_t)program->dlpi_phdr;
	return (1);
}

static void
test_program_headers_stay_unmapped(void)
{
	int fd = open("/proc/self/pagemap", O_RDONLY);
	uint64_t entry = PAGE_PRESENT;
	uintptr_t address = 0;
	off_t at;

	dl_iterate_phdr(headers_note, &address);
	at = address / sysconf(_SC_PAGESIZE) * sizeof(entry);
	/* Twice, since lazy binding reads the symbols beside the headers. */
	for (int i = 0; i < 2; i++) {
		trim_memory();
		CHECK(pread(fd, &entry, sizeof(entry), at) == sizeof(entry));
	}
	close(fd);
	/* Elsewhere the running code shares a segment with the headers. */
#ifdef __x86_64__
	CHECK((entry & PAGE_PRESENT) == 0);
#endif
}

int
main(void)
{
	RUN(test_program_headers_stay_unmapped);
	return (tap_done());
}
