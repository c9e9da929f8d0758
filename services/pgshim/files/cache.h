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

#define CUTS 64
#define ROOM_WAIT_MS 60000 /* the agent reports sooner if it cannot free any space */

/* The counters of one chunk of a file (chunks.h). */
struct cache_entry
{
    uint32_t used;    /* tick of the last use << 8 | number of ticks with a use */
    uint16_t punched; /* odd during an eviction */
    uint16_t placed;  /* see count_placing */
};

struct cache_page
{
    uint32_t magic, version, entries, tick;          /* agent: CACHE_MAGIC, 3, a power of two, its clock */
    int64_t room __attribute__((aligned(64)));       /* free bytes; PostgreSQL subtracts, the agent adds */
    int64_t low;                                     /* agent: wake it when room falls below this */
    uint64_t reads;                                  /* pages read */
    uint32_t wanted __attribute__((aligned(64)));    /* PostgreSQL: counts requests for space; the agent sleeps on it */
    uint32_t agent_sleeps;
    uint32_t measured __attribute__((aligned(64)));  /* agent: counts its measurements and evictions; waiters sleep on it */
    uint32_t full;                                   /* agent: nothing more can be evicted */
    uint64_t log_gone;                               /* agent: WAL before this LSN may be evicted, under its file's lock */
    uint64_t cut[CUTS] __attribute__((aligned(64))); /* LSNs of truncations, by inode; see note_truncation */
    struct cache_entry entry[] __attribute__((aligned(64)));
};

/* NULL if the disk is no cache. */
extern struct cache_page *cache;

void map_cache(const char *path);

/* Charges the budget even if it is exhausted, and returns whether it sufficed. The agent corrects an overcharge when it measures. */
int take_room(size_t bytes);

/* Waits for one round of eviction; false if no space can be freed. `since` is cache->measured before the first wait. Hold no lock. */
int wait_for_room(int64_t deadline, uint32_t since);

/* Waits until a file may grow. False, with ENOSPC, if the disk stays full or the session is interrupted. Hold no lock. */
int has_room(void);

#pragma GCC visibility pop

#endif
