/*
 * The page map: which pages of the files are local, and their checksums (docs/internals/cache.md). It is shared with the agent
 * (PageMap.cs). Only the map says what a file holds; holes merely give space back.
 *
 * It is a hash table with chains. A chunk of 16 pages has an entry while any of them is local or has something to remember, and a file has
 * one from its first open. An entry is used under its bucket's lock, which is never held across I/O. Locks are taken in this order: a
 * file's, a bucket's, the allocator's.
 */
#ifndef PGSHIM_MAP_H
#define PGSHIM_MAP_H
#include "paths.h"

#pragma GCC visibility push(hidden)

#define CHUNK_PAGES 16
#define RUNS_OF_ENTRY 15
#define NO_USE UINT32_MAX

/* A page's sum is SUM_ABSENT if the page is not local, SUM_ZEROS if it is all zeros, and otherwise its checksum. */
enum { SUM_ABSENT, SUM_ZEROS };

/* An entry's number is that of its chunk, or marks it as a file's entry, an extra entry of a file or chunk, or a free entry. */
#define NUMBER_FILE 0xFFFFFFFDu
#define NUMBER_EXTRA 0xFFFFFFFEu
#define NUMBER_FREE 0xFFFFFFFFu

/* A hash of the path in the data directory. */
struct __attribute__((packed)) file_id { uint64_t low; uint32_t high; };

/* Consecutive tuples of a page whose command IDs grow by one step, which is mostly 0. The slot is free while count is 0. */
struct command_run { uint32_t page : 4, first : 12, count : 12, is_combo : 1, step : 3, command; };

/* A run whose `first` has this value describes no tuples. Its `command` is a B-tree page's cycle ID. */
#define CYCLE_RUN 4095

struct map_entry
{
    uint32_t next, number;
    union
    {
        struct
        {
            struct file_id id;
            uint32_t extra;              /* a chunk's command runs, or a file's path */
            union
            {
                struct { uint64_t length, serial; };
                struct
                {
                    uint64_t newest;     /* the highest LSN of a page that was written */
                    uint64_t dropped;    /* storage has the absent pages from this LSN on */
                    uint64_t written_at; /* the end of the WAL at the last write; 0 until the first one of this run */
                    uint32_t sums[CHUNK_PAGES];
                    uint32_t used;       /* tick of the last use << 8 | number of ticks with a use */

                    /* A bit for each page. */
                    uint16_t stored;     /* it takes space in the file, also if those bytes are outdated */
                    uint16_t dirty;      /* the disk may not have those bytes yet */
                    uint16_t pinned;     /* it is neither dropped nor evicted */
                    uint16_t only;       /* the only copy: it is pinned, and storage cannot replace it after damage */
                    uint16_t visible;    /* it was written with PD_ALL_VISIBLE */
                    uint16_t commands;   /* it has command runs */
                };
            };
        };
        struct command_run runs[RUNS_OF_ENTRY];
        char path[MAX_PATH_LEN];
    };
};

_Static_assert(sizeof (struct map_entry) == 128, "MapEntry.cs");

struct map_bucket
{
    uint32_t lock, first;
    uint32_t changes; /* counts when a page becomes absent or an entry goes: a page that was requested before may be outdated */
    uint32_t unused;
};

struct page_map
{
    uint32_t magic, version, buckets, capacity; /* buckets are a power of two; the entries follow them, and the first is not used */
    uint32_t lock __attribute__((aligned(64))); /* the allocator's */
    uint32_t free, top, backed;                 /* the first free entry; those ever used; those that have memory */
    uint64_t serial;
    int64_t dirty __attribute__((aligned(64))); /* bytes */
    uint64_t writes, dropped, damaged, lost;    /* counts of pages */
    struct map_bucket bucket[] __attribute__((aligned(64)));
};

/* A copy of one page's state in the map. */
struct page_state
{
    uint64_t newest, dropped, written_at;
    uint32_t sum, changes;
    uint8_t stored, dirty, pinned, only, visible, commands;
};

/* A locked bucket, and the entry of a key in it or NULL. */
struct map_hold { struct map_bucket *bucket; struct map_entry *entry; struct file_id id; uint32_t number; };

extern struct page_map *page_map;
extern struct map_entry *map_entries;

/* Without a path, the map is in anonymous memory of this process tree. */
void map_start(const char *path);

struct file_id file_id(const char *path);

struct map_hold map_enter(struct file_id id, uint32_t number);
void map_exit(const struct map_hold *hold);

/* Both return NULL with ENOSPC when shared memory is full. The first returns the hold's entry, which it makes if there is none. */
struct map_entry *map_create(struct map_hold *hold);
struct map_entry *map_add_extra(struct map_entry *entry);

/* Makes the pages of a bitmap absent, and forgets all about them. UINT16_MAX removes the whole entry, which may also be a file's. */
void map_clear(struct map_hold *hold, uint16_t pages);

/* Notes that bytes were written for pages of a chunk. */
void map_note_stored(struct map_entry *entry, uint16_t pages);

/* Copies the states of pages, and records their use at a tick unless that is NO_USE. */
void map_look(struct file_id id, uint32_t block, uint32_t count, struct page_state *states, uint32_t tick);

static inline void note_use(struct map_entry *entry, uint32_t tick)
{
    uint32_t times = entry->used & 255;
    if (entry->used >> 8 != tick) entry->used = tick << 8 | (times < 255 ? times + 1 : times);
}

static inline uint16_t bit_of(uint32_t block) { return (uint16_t) (1u << block % CHUNK_PAGES); }

static inline void set_bits(uint16_t *bits, uint16_t pages, int is_set) { *bits = (uint16_t) (is_set ? *bits | pages : *bits & ~pages); }

static inline void add_to(uint64_t *counter, uint64_t count) { __atomic_add_fetch(counter, count, __ATOMIC_RELAXED); }

#pragma GCC visibility pop

#endif
