/*
 * Locks in memory that is shared with the agent (SharedLock.cs). A lock is a word: 0 when free, otherwise the owner's PID. Bit 31 is set
 * while a process waits on the futex. The lock of a dead owner is taken over.
 *
 * Every write, extension, truncation and eviction of a file holds the file's lock (FileLocks.cs). That is the slot mix(key) & (slots - 1),
 * where the number of slots is the largest power of two that fits into the lock file.
 */
#ifndef PGSHIM_LOCKS_H
#define PGSHIM_LOCKS_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

#define LOCK_SLOT_BYTES 64

extern char *lock_slots;
extern uint64_t lock_slot_mask;

/* Without a path, the locks are in anonymous memory of this process tree. */
void map_locks(const char *path);

/* Both preserve errno. */
void lock_word(uint32_t *word);
void unlock_word(uint32_t *word);

/* The key of a WAL file is its inode. That of a file of pages is in its file_id. */
static inline uint32_t *lock_of_key(uint64_t key)
{
    return (uint32_t *) (lock_slots + (mix(key) & lock_slot_mask) * LOCK_SLOT_BYTES);
}

#pragma GCC visibility pop

#endif
