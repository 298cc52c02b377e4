/*
 * Copies the texts and lists of a struct behind it, into the one allocation of
 * a row, and makes the struct point to the copies. Only row.c and tables.c
 * use this.
 */
#ifndef CATALOGD_PACKER_H
#define CATALOGD_PACKER_H

#include "row.h"

#define ALIGNMENT 8

struct packer {
	uint8_t *base; /* of the row; NULL while only measuring */
	size_t size;
	const struct slice *keys; /* those of the layout */
};

/* Reserve `size` bytes. Returns their place, or NULL while measuring. */
void *pack_room(struct packer *, size_t size, size_t alignment);
void pack_slice(struct packer *, struct slice *text);
/* Copy an array. The caller then packs the texts that its elements point to. */
void *pack_items(struct packer *, void *items, size_t count, size_t size);
void pack_texts(struct packer *, struct slice_list *list);
void pack_pairs(struct packer *, struct pair_list *list);
void pack_addresses(struct packer *, struct service_row *s);
/* A key of names, followed by raw bytes. */
void pack_key(struct packer *, struct slice *key, const struct slice *names,
    size_t count, struct slice bytes);
/* Raw bytes as a key. */
void pack_bytes_key(struct packer *, struct slice *key, struct slice bytes);
/* Pack all that a struct points to, by its table. */
void pack_struct(struct packer *, const struct type *type, void *object);

#define PACK_KEY(p, key, ...)                                   \
	pack_key(p, key, (const struct slice[]){ __VA_ARGS__ }, \
	    sizeof((const struct slice[]){ __VA_ARGS__ }) /     \
		sizeof(struct slice),                           \
	    slice(NULL, 0))

#endif
