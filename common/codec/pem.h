/*
 * Reads PEM, for all certificates and keys. White space means nothing, nor does
 * text between blocks. As in Go, a block that is cut short or is not base64 is
 * skipped; so is one whose first line begins with "#".
 *
 * Source  RFC 7468 3, the lax grammar; RFC 1421 4.6 for headers
 */
#ifndef COMMON_PEM_H
#define COMMON_PEM_H

#include "common/base/bytes.h"

struct pem_block {
	struct slice label; /* lent by the text */
	struct buf der;	    /* free it with secret_wipe() */
	bool is_encrypted;
};

/* Read the next block into *block, which is zeroed or holds an earlier one, and
 * move *text past it. If there is none, returns false, leaves *text as it is
 * and frees the block. */
bool pem_next(struct slice *text, struct pem_block *block);
/* Repeat pem_next() up to a certificate, or a private key. */
bool pem_next_certificate(struct slice *text, struct pem_block *);
bool pem_next_key(struct slice *text, struct pem_block *);
/* Returns whether the last block is one that pem_next() skips as malformed. */
bool pem_ends_broken(struct slice text);

#endif
