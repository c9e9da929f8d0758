/* Whether storage can give a page back. Hold no lock: these ask the agent, and may flush the WAL. */
#ifndef PGSHIM_LOGGED_H
#define PGSHIM_LOGGED_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

/* From which LSN on storage has the file: 0 if from every read point on, UINT64_MAX if it is unlogged or not known yet. */
uint64_t logged_since(int fd);

/* Whether the file's pages can be read from storage at that LSN from now on. */
int storage_has(int fd, uint64_t lsn);

/* The end of the last record that this server has inserted or begun to replay; 0 in another program. */
uint64_t wal_end(void);

#pragma GCC visibility pop

#endif
