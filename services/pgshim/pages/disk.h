/* Uses the cache's disk as far as it keeps up (docs/internals/cache.md). Without a cache, every page is kept and read locally. */
#ifndef PGSHIM_DISK_H
#define PGSHIM_DISK_H
#include "../files/map.h"

#pragma GCC visibility push(hidden)

/* The agent's clock, for note_use. */
uint32_t cache_tick(void);

/* Whether there is space for a page, and writing it would not add to a backlog of dirty pages. */
int disk_takes(const struct page_state *state);

/* Before a page is written that cannot be dropped. Hold no lock. */
void await_writeback(void);

/* After pages were written. */
void wake_writeback(void);

/* Whether a read at that offset would wait in the disk's queue for longer than storage takes. */
int disk_is_busy(int fd, off_t off);

/* Like preadv. */
ssize_t read_from_disk(int fd, const struct iovec *iov, int n, off_t off);

/* A read from storage that began at that now_us() has ended. */
void note_miss(int64_t began);

#pragma GCC visibility pop

#endif
