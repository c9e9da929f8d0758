/* The page of memory that a primary shares with its agent (LogPage.cs): the progress of the WAL, the lease, and storage's free space. */
#ifndef PGSHIM_LOG_PAGE_H
#define PGSHIM_LOG_PAGE_H
#include <stdint.h>

#pragma GCC visibility push(hidden)

/* The word before a colon says which side writes the field. The two sides write to separate cache lines. */
struct log_page
{
    uint32_t magic, version;                          /* agent: LOG_MAGIC, 1 */
    uint32_t writes __attribute__((aligned(64)));     /* PostgreSQL: counts WAL writes; the agent sleeps on it */
    uint32_t agent_sleeps;
    uint64_t written_end;                             /* LSN */
    uint64_t records_end;                             /* LSN before which all records are complete in the files; 0: unknown */
    uint32_t durable __attribute__((aligned(64)));    /* agent: the newest durable count of writes; syncs sleep on it */
    uint32_t sleepers;                                /* syncs that may be asleep */
    uint32_t overlaps;                                /* agent: a flush releases WALWriteLock while it waits (overlap.c) */
    uint64_t lease_ms __attribute__((aligned(64)));   /* agent: CLOCK_BOOTTIME until which clients may be answered */
    uint64_t first;                                   /* agent: LSN of the first WAL page in the files */
    uint32_t no_room;                                 /* agent: storage is nearly full, so relations may not grow */
    uint32_t not_kept;                                /* PostgreSQL: fetched pages that could not be cached */
    uint32_t earlier_comes;                           /* agent: it is still fetching WAL from before the first page */
    uint64_t lost_before;                             /* agent: start of a WAL file; slots that need earlier WAL are lost */
    uint64_t commit_end __attribute__((aligned(64))); /* PostgreSQL: end of the newest commit, set before its client is answered */
    uint64_t unused[94];
    uint64_t writer;                                  /* agent: identifies the volume and the epoch in traces */
    uint32_t traced[256];                             /* both: transactions that a gateway traces (state/traces.c) */
    uint64_t vdl;                                     /* agent: end of the newest durable record, set before durable */
    uint64_t spare[31];
    uint64_t commit_marks[224];                       /* PostgreSQL: see state/commits.c */
};

/* The shared page; NULL on a standby. */
extern struct log_page *log_page;

void map_log_page(const char *path);

static inline int is_storage_full(void) { return log_page && __atomic_load_n(&log_page->no_room, __ATOMIC_RELAXED); }

/* The end of the newest commit of any process. */
uint64_t newest_commit_end(void);
void note_commit_end(uint64_t end);

/* Returns the array commit_marks and its length; NULL without the shared page. */
uint64_t *commit_marks(int *count);

#pragma GCC visibility pop

#endif
