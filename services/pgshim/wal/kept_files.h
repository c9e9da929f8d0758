/* Copies the files of replication slots and logical decoding into the WAL. */
#ifndef PGSHIM_KEPT_FILES_H
#define PGSHIM_KEPT_FILES_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

void kept_files_start(void);

/* Each ignores other files. For a kept file it waits for the write quorum, and PostgreSQL may raise an error from it. */
void keep_renamed(const char *from, const char *to);
void keep_unlinked(const char *path);
void keep_synced(int fd);

/* Whether a file that was just saved begins a lasting slot on a standby, which writes no WAL and so cannot keep it. */
int is_unkept_slot(const char *saved);

/* Before a folder is listed. In a checkpoint it invalidates the slots whose WAL the agent has reported lost. */
void invalidate_lost_slots(const char *folder);

#pragma GCC visibility pop

#endif
