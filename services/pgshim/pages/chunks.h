/*
 * The counters that let a read go without the file's lock. The agent increments one before and after it evicts pages of a chunk, and a
 * process that caches pages does the same with another. Both hold the file's lock meanwhile.
 */
#ifndef PGSHIM_CHUNKS_H
#define PGSHIM_CHUNKS_H
#include "../files/cache.h"
#include "../files/descriptors.h"
#include "skip.h"

#pragma GCC visibility push(hidden)

#define CHUNK (16 * PAGE)

/* The low bits of cache_entry.placed are the number of processes that are caching pages. The bits above them only count up. */
#define PLACERS 0x0F
#define PLACING_BEGINS 0x11
#define PLACING_ENDS 0x0F

static inline struct cache_entry *entry_of(int fd, off_t chunk)
{
    return &cache->entry[mix(fd_inodes[fd] ^ ((uint64_t) chunk * 0x9E3779B97F4A7C15ULL)) & (cache->entries - 1)];
}

/* Records a use. A process that adds pages calls it under the file's lock, so that the agent does not take the chunk for empty. */
static inline void note_use(int fd, off_t off, size_t length)
{
    uint32_t tick;
    if (!cache || length == 0) return;
    tick = __atomic_load_n(&cache->tick, __ATOMIC_RELAXED);
    for (off_t chunk = off / CHUNK; chunk <= (off + (off_t) length - 1) / CHUNK; chunk++)
    {
        struct cache_entry *entry = entry_of(fd, chunk);
        uint32_t seen = __atomic_load_n(&entry->used, __ATOMIC_RELAXED), times = seen & 255;
        if (seen >> 8 != tick) __atomic_store_n(&entry->used, tick << 8 | (times < 255 ? times + 1 : times), __ATOMIC_RELAXED);
    }
}

/* Changes when an eviction in this range begins or ends, and when replay skips a record for one of its pages. */
static inline uint32_t eviction_count(int fd, off_t off, size_t length)
{
    uint32_t sum = marks_sum(fd_paths[fd], off, length);
    if (!cache || length == 0) return sum;
    for (off_t chunk = off / CHUNK; chunk <= (off + (off_t) length - 1) / CHUNK; chunk++)
        sum += __atomic_load_n(&entry_of(fd, chunk)->punched, __ATOMIC_ACQUIRE);
    return sum;
}

/* Changes when pages in this range are evicted or cached. Sets *busy while either is in progress. */
static inline uint32_t change_count(int fd, off_t off, size_t length, int *busy)
{
    uint32_t sum = 0;
    if (!cache || length == 0) return 0;
    for (off_t chunk = off / CHUNK; chunk <= (off + (off_t) length - 1) / CHUNK; chunk++)
    {
        struct cache_entry *entry = entry_of(fd, chunk);
        uint32_t gone = __atomic_load_n(&entry->punched, __ATOMIC_ACQUIRE), come = __atomic_load_n(&entry->placed, __ATOMIC_ACQUIRE);
        sum += gone + come;
        *busy |= (gone & 1) | (come & PLACERS);
    }
    return sum;
}

/* Call it under the file's lock, before and after writing fetched pages. A reader without the lock could otherwise see half a page. */
static inline void count_placing(int fd, off_t off, size_t length, uint16_t step)
{
    if (!cache || length == 0) return;
    for (off_t chunk = off / CHUNK; chunk <= (off + (off_t) length - 1) / CHUNK; chunk++)
        __atomic_add_fetch(&entry_of(fd, chunk)->placed, step, __ATOMIC_ACQ_REL);
}

#pragma GCC visibility pop

#endif
