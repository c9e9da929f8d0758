/*
 * What PostgreSQL has written to its WAL files, noted from its buffers. The agent and PostgreSQL's own readers read those files back, and
 * must not take other bytes for the WAL.
 */
#ifndef PGSHIM_PROOFS_H
#define PGSHIM_PROOFS_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

/* Before main(), in a primary. */
void proofs_start(void);

/* Under WALWriteLock, after a write of WAL buffers at an LSN. The WAL before `final` will not change. */
void note_written(const char *bytes, uint64_t at, uint64_t final);

/* Whether bytes that were read from a WAL file at an LSN differ from what was written. Only recent, full pages are known. */
int is_damaged_log(int fd, const char *bytes, size_t length, uint64_t at);

#pragma GCC visibility pop

#endif
