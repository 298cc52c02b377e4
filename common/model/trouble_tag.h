/*
 * The member's tag with which an agent says that it has faults. Its value is
 * their kinds (condition_table.h), the gravest first, between commas. Consul
 * and our earlier releases ignore it. gossipd/trouble.h sets it.
 */
#ifndef COMMON_TROUBLE_TAG_H
#define COMMON_TROUBLE_TAG_H

#define TROUBLE_TAG	      "faults"
#define TROUBLE_TAG_BYTES_MAX 64
/* An agent stays silent while so many live members have the tag. */
#define TROUBLE_CARRIERS_MAX 16

#endif
