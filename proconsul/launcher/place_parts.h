/* Helpers of the files that implement place.h. */
#ifndef PROCONSUL_PLACE_PARTS_H
#define PROCONSUL_PLACE_PARTS_H

#include <stdio.h>

#include "place.h"

/* ERR_IO, and *why is "DOING PATH: what errno says". */
enum err place_error(struct buf *why, const char *doing, const char *path);
/* Print FOLDER/NAME; if that is too long, "", with which any call fails. */
const char *place_path(
    char out[PLACE_PATH_MAX], const char *folder, const char *name);
/* Print a line to `report`; NULL: nowhere. */
void place_report(FILE *report, const char *format, ...) PRINTF_LIKE(2, 3);
/* Write a small file of mode 0644 atomically: into a new file, which is then
 * renamed. */
MUST_CHECK enum err place_file_put(
    const char *path, const char *text, struct buf *why);

#endif
