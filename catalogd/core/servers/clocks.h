/*
 * Decides whether a server may trust its wall clock to delete data by age.
 *
 * The clock is not trusted after the server starts, nor after it has jumped
 * relative to the time since boot. It becomes trusted when a majority of the
 * servers that answer agree with it. A server with no others to ask waits for
 * CLOCK_HOLD_S instead. A jump is also forgotten if the clock jumps back. While
 * comparisons find no majority that agrees, the clock is not trusted either.
 *
 * For CLOCK_HOLD_S after a jump, the other servers ignore this server's clock
 * in their comparisons. Otherwise a bad time source that sets several clocks at
 * once would make them confirm each other.
 *
 * Time   all in seconds: `uptime` since boot, `wall` since 1970
 * Tests  tests/catalogd/clocks_test.c
 */
#ifndef CATALOGD_CLOCKS_H
#define CATALOGD_CLOCKS_H

#include "common/base/bytes.h"

/* Clocks agree if they differ by no more than this. It is far more than the
 * error of NTP, and less than the minute by which certificates are backdated.
 */
#define CLOCK_TOLERANCE_S 10
#define CLOCK_HOLD_S	  300

struct clocks {
	double boot;	    /* the wall clock less the uptime, as last read */
	double steady_boot; /* the same before the jump */
	double held_until;  /* the uptime at which the wait ends */
	bool is_held;	    /* that time is still ahead */
	bool has_jumped;
	bool is_confirmed; /* since the start, and the last lasting jump */
	bool is_off;	   /* the last comparison found no majority for it */
};

/* Another server's clock. */
struct clock_sample {
	struct slice name;
	double lead;	   /* how far ours is ahead of it */
	double round_trip; /* of the request; `lead` may be wrong by half */
	bool has_jumped;
};

void clocks_init(struct clocks *, double uptime, double wall);
/* Note a reading of both clocks. Returns by how much the wall clock has jumped
 * since the last one, or 0. */
double clocks_read(struct clocks *, double uptime, double wall);
/* Compare our clock with those of the servers that have answered. If no
 * majority agrees with ours, `cause` gets the servers that differ, and by how
 * much. */
void clocks_compare(struct clocks *, const struct clock_sample *, size_t count,
    struct buf *cause);
/* Call this instead if there is no other server. The clock is confirmed once
 * the wait has ended, or at once if `fits_log` is true, which means that the
 * clock was close to the time of the last write when the server started. */
void clocks_alone(struct clocks *, bool fits_log);
bool clocks_are_trusted(const struct clocks *);
/* Append "2h0m0s ahead" or "2h0m0s behind". */
void clocks_put_lead(double seconds, struct buf *);

#endif
