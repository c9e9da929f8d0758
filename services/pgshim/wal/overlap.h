/* Lets flush.c release WALWriteLock while it waits for the write quorum. */
#ifndef PGSHIM_OVERLAP_H
#define PGSHIM_OVERLAP_H
#include <stddef.h>
#include <stdint.h>

#pragma GCC visibility push(hidden)

/* Before main(), in a primary. */
void overlap_start(void);

/* Before a write of WAL at an LSN: how many of its first bytes the file has already. */
size_t overlap_skip(uint64_t at, size_t length, int vectors);

/* After all the rest is written. Returns the LSN before which that write is final, or 0 if that is unknown. */
uint64_t overlap_written(void);

/*
 * Before a sync waits; written_end is the end of the furthest write. Gives WALWriteLock up and returns an LSN for overlap_resume, or
 * returns 0 and keeps the lock.
 */
uint64_t overlap_release(uint64_t written_end);

/* After that wait. Takes the lock again; sync must wait until all written WAL is durable. */
void overlap_resume(uint64_t durable, int (*sync)(void));

#pragma GCC visibility pop

#endif
