/* Reads of WAL files, which lack the WAL from before the bootstrap and what was evicted. */
#ifndef PGSHIM_LOG_READS_H
#define PGSHIM_LOG_READS_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

/* Like pread. It may return fewer bytes, which every reader of WAL handles. Missing WAL is ENODATA.
 * is_decoded: the caller decodes the bytes, and so notices missing records. Others may copy them as they are. */
ssize_t log_read(int fd, void *buf, size_t count, off_t off, int is_decoded);

/* After an open has failed with ENOENT: retries it while the agent may still fetch that WAL file. Returns the descriptor, or -1. */
int open_earlier_log(const char *path, int flags, mode_t mode);

#pragma GCC visibility pop

#endif
