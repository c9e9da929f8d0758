/* Requests to the agent for pages. */
#ifndef PGSHIM_FETCH_H
#define PGSHIM_FETCH_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

#define MAX_BLOCKS 32 /* in one request */

enum { READ_AGAIN = 1, NOT_TO_KEEP };

/*
 * Fills the buffers with the pages as of at_least or later, and returns 0 or NOT_TO_KEEP. After any other result their contents are
 * undefined: READ_AGAIN if the pages may be in the file by now, or -1 with EIO.
 */
int fetch_pages(const char *path, uint32_t block, uint32_t count, uint64_t at_least, char *const *pages);

/* From which LSN on storage has the file: 0 if from every read point on, and UINT64_MAX if never or if the agent does not answer. */
uint64_t ask_logged_since(const char *path);

/* Asks for the bytes [off, end) without waiting. A lost request costs only time. */
void prefetch_pages(const char *path, off_t off, off_t end);

#pragma GCC visibility pop

#endif
