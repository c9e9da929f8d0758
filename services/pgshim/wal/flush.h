/* Writes and syncs of WAL files. */
#ifndef PGSHIM_FLUSH_H
#define PGSHIM_FLUSH_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

/* Like pwritev. Skips what an overlapped flush has already written. */
ssize_t log_write(int fd, const struct iovec *iov, int n, off_t off);

/* Returns 0 once all WAL written before the call is on a write quorum. A standby's WAL is there already. */
int log_sync(void);

/* The same for XLogWrite, the only caller of fdatasync on a primary's WAL. */
int log_flush_sync(void);

#pragma GCC visibility pop

#endif
