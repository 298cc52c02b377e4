/*
 * Every error that functions and daemons return to each other.
 *
 * Users see texts instead. Answers on Consul's wire, too, carry only an error
 * text, by which the receiver tells errors apart (docs/consul/rpc.md 5).
 * The first two words of ERR_PEER_GONE tell an agent of any release that the
 * cluster has failed, and not the request (common/model/errors.c).
 */
#ifndef COMMON_ERR_H
#define COMMON_ERR_H

/* clang-format off */
#define ERRS(X)                                                                \
	X(OK,         "ok")                                                    \
	X(INVALID,    "malformed")                                             \
	X(TOO_BIG,    "larger than the limit")                                 \
	X(TOO_DEEP,   "nested deeper than the limit")                          \
	X(NOT_FOUND,  "not found")                                             \
	X(EXISTS,     "exists already")                                        \
	X(FULL,       "queue full")                                            \
	X(TIMEOUT,    "deadline passed")                                       \
	X(PEER_GONE,  "connection reset: a daemon of the agent has stopped, "  \
	    "so the request may or may not have been applied")                 \
	X(OTHER_BUILD, "two daemons are of different builds: restart both "    \
	    "from the same build")                                             \
	X(REFUSED,    "refused")                                               \
	X(IO,         "input or output failed")                                \
	X(CORRUPT,    "stored data is corrupt")                                \
	X(UNAVAILABLE,"not available here")
/* clang-format on */

/* The compiler warns about a caller that ignores a result of this type. */
enum [[nodiscard]] err {
#define X(name, text) ERR_##name,
	ERRS(X)
#undef X
	    ERR_COUNT
};

const char *err_text(enum err);

#endif
