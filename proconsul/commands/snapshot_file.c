/* Verifies snapshot archives; see snapshot_file.h. */
#include "snapshot_file.h"

#include <errno.h>

#include "common/hash/digest.h"
#include "proconsul/lib/files.h"

#define READ_BYTES (64 * 1024)

enum err
snapshot_verify(FILE *file, const char *name, archive_state_fn *on_state,
    void *arg, struct archive_reader **reader, struct archive_meta *meta,
    struct buf *why)
{
	static uint8_t bytes[READ_BYTES];
	enum err err;
	size_t size;

	*reader = NULL;
	if ((err = digest_load(why)) != ERR_OK)
		return (err);
	*reader = archive_reader_new(on_state, arg);
	while (
	    err == ERR_OK && (size = fread(bytes, 1, sizeof(bytes), file)) > 0)
		err = archive_reader_put(*reader, slice(bytes, size), why);
	if (err == ERR_OK && ferror(file)) {
		buf_printf(
		    why, "failed to decompress snapshot: read %s: ", name);
		errno_put(why, errno);
		err = ERR_IO;
	}
	if (err == ERR_OK)
		err = archive_reader_end(*reader, meta, why);
	return (err);
}
