/*
 * A chunk of a printout (printout.h): some rows of a list, and their JSON.
 *
 * Threads  a chunk never changes, so any thread may hold and release it
 */
#ifndef HTTPD_CHUNK_H
#define HTTPD_CHUNK_H

#include "common/codec/type_shape.h"
#include "printout.h"

/* A chunk ends with the row that reaches this size, unless less follows. The
 * rows of a map are much shorter than those of a list. */
#define CHUNK_BYTES	((size_t)32 * 1024)
#define CHUNK_MAP_BYTES ((size_t)8 * 1024)

struct chunk {
	atomic_uint references;
	bool is_first;	   /* of its list */
	bool has_gaps;	   /* the renderer leaves out some of its rows */
	bool needs_others; /* a row fails, and a floor may keep it */
	bool is_unsorted;  /* the keys of a map do not ascend in it */
	size_t row_count;
	size_t first_size; /* of its first encoded row */
	size_t last_at;	   /* offset of its last one */
	/* These are encoded. Those of a list are NULL unless the job keeps
	 * them. */
	struct strand *rows;
	/* The JSON has a comma or the opening bracket before each row. It is
	 * NULL if only the compressed form can be needed. */
	struct strand *json;
	struct strand *packed; /* for VIEW_GZIP, or NULL */
	struct gzip_sum sum;   /* of what was packed */
	uint32_t json_sizes[]; /* of each row with its comma; 0 if left out */
};

/* Prints the rows of one reply. */
struct printer {
	const struct print_job *job;
	const struct type *type; /* of the reply */
	const struct slot *list; /* in the reply */
	bool is_map;		 /* a row is a key and its value */
	size_t chunk_size;
	struct response scratch;
	struct buf json, packed, sizes;
};

void printer_init(struct printer *, const struct print_job *);
void printer_deinit(struct printer *);
/* Print the next rows of the reader, at most `count_max`. Returns NULL if one
 * is malformed. The caller owns a reference. */
struct chunk *printer_print(
    struct printer *, struct reader *, size_t count_max, bool is_first);
/* Render status and headers from what a reply has before and after its list.
 * Returns false if that is malformed. */
bool printer_print_head(struct printer *, struct slice before,
    struct slice after, struct response *);

/* Returns the key of a map's row that begins at this offset of the chunk. */
struct slice chunk_key_at(const struct chunk *, size_t at);
void chunk_release(struct chunk *);

#endif
