/* Random numbers from the kernel; see entropy.h. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "entropy.h"

/* A signal can cut a large request short, or end the wait for the kernel's
 * first seed after a boot. */
void
entropy_fill(void *out, size_t size)
{
	for (size_t done = 0; done < size;) {
		ssize_t got = getrandom((uint8_t *)out + done, size - done, 0);

		if (got > 0)
			done += (size_t)got;
		else if (errno != EINTR) {
			fprintf(stderr,
			    "cannot get random bytes from the kernel: %s\n",
			    strerror(errno));
			abort();
		}
	}
}

uint64_t
entropy_word(void)
{
	uint64_t word = 0;

	entropy_fill(&word, sizeof(word));
	return (word);
}

/* The remainder of 64 bits favours no number by more than 1 in 2^32. */
uint32_t
entropy_below(uint32_t limit)
{
	return (limit < 2 ? 0 : (uint32_t)(entropy_word() % limit));
}
