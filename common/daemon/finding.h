/*
 * How gossipd gets the addresses for a line of cloud auto-join, without ever
 * having its credentials or being able to choose what is asked.
 *
 * 1. gossipd sends the wish CONFIGURATION_FIND to the reader (configuration.h),
 *    with a byte that is 1 for the WAN, the line's number among those that name
 *    a provider as a byte, and the writing end of a pipe. There is no answer.
 * 2. The reader starts a finder: by connecting to FINDING_SOCKET where systemd
 *    listens there, or else as a program. Its standard input gets one message:
 *    the line, with the pipe (proconsul/launcher/finder_start.h).
 * 3. The finder writes a byte of enum finding, a text, any warnings and a NUL
 *    to the pipe, and ends. It also ends when gossipd closes the pipe.
 */
#ifndef COMMON_FINDING_H
#define COMMON_FINDING_H

#define FINDING_SOCKET	  "finder" /* in the run directory */
#define FINDING_BYTES_MAX (4 << 20)
/* Then gossipd gives up, and soon after the finder is killed. It has a shorter
 * limit of its own, but the C library's resolver may wait for ever. */
#define FINDING_S_MAX 65

/* Begins each warning. A gossipd of an earlier release skips what follows the
 * last address, so it still understands this finder. */
#define FINDING_WARNING_MARK '\t'
#define FINDING_WARNINGS_MAX 10 /* more than any provider gives */

enum finding {
	FINDING_ADDRESSES = 'a', /* each ends with a newline */
	FINDING_ERROR = 'e',
	FINDING_THROTTLED = 't', /* an error after which gossipd backs off */
};

#endif
