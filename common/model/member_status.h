/* A member's status, with Serf's numbers. */
#ifndef COMMON_MEMBER_STATUS_H
#define COMMON_MEMBER_STATUS_H

enum member_status {
	MEMBER_NONE = 0, /* reaped or pruned: no member any more */
	MEMBER_ALIVE = 1,
	MEMBER_LEAVING = 2,
	MEMBER_LEFT = 3,
	MEMBER_FAILED = 4,
};

#endif
