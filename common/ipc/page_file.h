/* Files in the run folder that one daemon maps for writing, and others for
 * reading. Unmap them with munmap(). */
#ifndef COMMON_PAGE_FILE_H
#define COMMON_PAGE_FILE_H

#include <stddef.h>

/* Readers must not trust a page that begins with so many zeros. */
#define PAGE_FILE_HEAD_BYTES 24

/* Create the file (mode 0640), or reuse an existing one with its content. All
 * of it is allocated. Without room for that, the page is private memory, and
 * readers find none. fatal() on other failures. */
void *page_file_create(const char *path, size_t size);
/* Returns NULL if the file can't be mapped (yet). */
void *page_file_open(const char *path, size_t size);

#endif
