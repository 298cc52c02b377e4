/* Waits for a condition, however busy the machine is. */
#ifndef TESTS_LIB_AWAIT_H
#define TESTS_LIB_AWAIT_H

#include "common/base/clock.h"
#include "tap.h"

/* Only a test that fails waits this long. */
#define PATIENCE_MS 60000
#define PATIENCE    MILLISECONDS(PATIENCE_MS)

/* Repeat the statement `turn` until the condition holds, or fail the test. The
 * condition is not evaluated again once it has held, as it may cease to. */
#define AWAIT(condition, turn)                                           \
	do {                                                             \
		struct instant await_end =                               \
		    instant_add(instant_now(), PATIENCE);                \
		while (!(condition)) {                                   \
			if (!instant_before(instant_now(), await_end)) { \
				CHECK(condition);                        \
				break;                                   \
			}                                                \
			turn;                                            \
		}                                                        \
	} while (0)

#endif
