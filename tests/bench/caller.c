/*
 * A lone caller: sends one request again and again, and waits for each answer.
 * It costs far less than the agent that it measures.
 *
 *	caller dns|http ADDRESS SECONDS WORDS COUNT <request
 *
 * Each answer must be a success and have WORDS exactly COUNT times; that check
 * is not timed. Prints the number of calls, and the median and the 99th
 * percentile in microseconds.
 */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "exchange.h"

static int
compare(const void *a, const void *b)
{
	const struct duration *left = a, *right = b;

	return ((left->ns > right->ns) - (left->ns < right->ns));
}

static void
print_times(struct buf *times)
{
	struct duration *each = (void *)times->data;
	size_t count = times->size / sizeof(*each);

	qsort(each, count, sizeof(*each), compare);
	printf("%zu %.1f %.1f\n", count,
	    duration_seconds(each[count / 2]) * 1e6,
	    duration_seconds(each[count * 99 / 100]) * 1e6);
}

int
main(int argc, char **argv)
{
	static struct buf request, answer, times;
	struct instant begun, end;
	bool is_dns;
	int fd;

	if (argc != 6 || argv[4][0] == '\0')
		errx(2, "usage: caller dns|http ADDRESS SECONDS WORDS COUNT");
	is_dns = strcmp(argv[1], "dns") == 0;
	while (exchange_read(STDIN_FILENO, &request))
		continue;
	fd = exchange_dial(argv[2], is_dns);
	end = instant_add(
	    instant_now(), MILLISECONDS(1000 * strtod(argv[3], NULL)));
	do {
		struct duration took;

		begun = instant_now();
		exchange_send(fd, buf_slice(&request));
		exchange_receive(fd, is_dns, &answer);
		took = instant_since(instant_now(), begun);
		buf_put(&times, &took, sizeof(took));
		exchange_check(buf_slice(&answer), is_dns, argv[4],
		    strtoul(argv[5], NULL, 10));
	} while (instant_before(begun, end));
	print_times(&times);
	return (0);
}
