/*
 * The local disk as a cache (docs/internals/cache.md): the memory shared with the agent (CachePage.cs), and the budget of free space.
 *
 * A full cache never fails a read: the page is not kept. A process that extends a relation or a temporary file waits for eviction, and gets
 * ENOSPC if nothing can be evicted. WAL writes and replay wait without a limit, because an error there would end the server.
 */
#ifndef PGSHIM_CACHE_H
#define PGSHIM_CACHE_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

#define SPACE_WAIT_MS 60000 /* the agent reports sooner if it cannot free any space */

struct cache_page
{
    uint32_t magic, version, tick, oldest_running;   /* agent: CACHE_MAGIC, 4, its clock, no transaction before this one runs */
    uint32_t most_entries;                           /* agent: it evicts so that about so many chunks are in the map */
    int64_t room __attribute__((aligned(64)));       /* free bytes; PostgreSQL subtracts, the agent adds */
    int64_t low;                                     /* agent: wake it when room falls below this */
    uint64_t reads;                                  /* pages read */
    uint32_t disk_readers, most_disk_readers;        /* processes in a read of a file, and how many it serves well; see disk.c */
    uint32_t miss_us;                                /* recent time of a read from storage */
    uint64_t disk_round;                             /* the latest reads that waited for the disk */
    uint32_t wanted __attribute__((aligned(64)));    /* PostgreSQL: counts requests for space; the agent sleeps on it */
    uint32_t agent_sleeps;
    uint32_t measured __attribute__((aligned(64)));  /* agent: counts its measurements and evictions; waiters sleep on it */
    uint32_t full;                                   /* agent: nothing more can be evicted */
    uint64_t log_gone;                               /* agent: WAL before this LSN may be evicted, under its file's lock */
    int64_t most_dirty __attribute__((aligned(64))); /* agent: beyond so many dirty bytes, pages are dropped */
    int64_t most_forced;                             /* agent: beyond so many, a page that cannot be dropped waits */
    uint32_t writeback_sleeps;                       /* agent: 1 while it sleeps on this word */
};

/* The shared page. It is NULL without REDOUBT_SHIM_CACHE; the disk then never counts as full. */
extern struct cache_page *cache;

void map_cache(const char *path);

/* Charges the budget even if it is exhausted, and returns whether it sufficed. The agent corrects an overcharge when it measures. */
int charge_space(size_t bytes);

/* Waits for one round of eviction; false if no space can be freed. `since` is cache->measured before the first wait. Hold no lock. */
int await_eviction(int64_t deadline, uint32_t since);

/* Waits until a file may grow. False, with ENOSPC, if the disk stays full or the session is interrupted. Hold no lock. */
int await_free_space(void);

#pragma GCC visibility pop

#endif
