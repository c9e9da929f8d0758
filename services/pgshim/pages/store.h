/* Caches fetched pages in their file. */
#ifndef PGSHIM_STORE_H
#define PGSHIM_STORE_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

/*
 * `seen` is eviction_count() of the `window` bytes at `off`, from before the fetch. `wanted` is false if the agent advises against caching.
 * A page that has become data meanwhile replaces the fetched one in the caller's buffer. Returns 0, or -1 with errno.
 */
int store_pages(int fd, uint32_t count, char *const *pages, off_t off, size_t window, uint32_t seen, int wanted);

#pragma GCC visibility pop

#endif
