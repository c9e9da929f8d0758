/*
 * File locks, shared with the agent (FileLocks.cs). Every write, extension, truncation and eviction of a file's pages holds its lock.
 *
 * A file has the slot mix(st_ino) & (slots - 1). The number of slots is the largest power of two that fits into the lock file. A slot:
 *    0  u32      0 when free, otherwise the owner's PID; bit 31 is set while a process waits on the futex
 *    8  u64[3]   inode, offset and length of the write in progress
 *   32  u64[3]   the same for a dead owner whose lock was taken over; the inode is all ones after more than one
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

void lock_file(uint32_t *word);
/* Preserves errno. */
void unlock_file(uint32_t *word);

static inline uint32_t *lock_of_inode(uint64_t inode)
{
    return (uint32_t *) (lock_slots + (mix(inode) & lock_slot_mask) * LOCK_SLOT_BYTES);
}

/* Also fills the inode and the size of *st. Returns NULL with errno on failure. */
static inline uint32_t *lock_of(int fd, struct stat *st)
{
    if (sys_fsize(fd, st) != 0) return NULL;
    return lock_of_inode(st->st_ino);
}

/* Call it under the lock. If the process dies, the agent treats these pages as torn. */
static inline void note_write_range(uint32_t *word, uint64_t inode, off_t off, size_t length)
{
    volatile uint64_t *slot = (volatile uint64_t *) word;
    slot[1] = inode, slot[2] = (uint64_t) off, slot[3] = length;
}

#pragma GCC visibility pop

#endif
