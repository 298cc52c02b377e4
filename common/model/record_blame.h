/* Names the record of a snapshot that cannot be loaded. */
#ifndef COMMON_RECORD_BLAME_H
#define COMMON_RECORD_BLAME_H

#include "common/base/bytes.h"

/* Append `: record Register Node="n1": REASON`. An empty reason stands for a
 * record that does not decode. The text goes to the log, so it never has a key
 * of the KV store. */
void record_blame(
    uint8_t type, struct slice body, struct slice reason, struct buf *);

#endif
