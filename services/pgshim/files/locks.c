/* Futex locks that are shared with the agent. locks.h describes the lock word. */
#include "locks.h"

#include <pthread.h>
#include <signal.h>

#define WAITERS 0x80000000u

char *lock_slots;
uint64_t lock_slot_mask;

/* The process ID is cached, because every read of a page takes a lock, and getpid is a system call. */
static uint32_t own_pid;

static void note_pid(void) { own_pid = (uint32_t) getpid(); }

static void lock_slow(uint32_t *word, uint32_t me)
{
    for (;;)
    {
        struct timespec wait = { 0, 100 * 1000000 };
        uint32_t seen = __atomic_load_n(word, __ATOMIC_RELAXED);
        if (seen == 0)
        {
            /* Other processes may still be asleep, so the lock is taken with WAITERS. At worst that costs one needless wake. */
            if (__atomic_compare_exchange_n(word, &seen, me | WAITERS, 0, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED)) return;
            continue;
        }
        if (!(seen & WAITERS) && !__atomic_compare_exchange_n(word, &seen, seen | WAITERS, 0, __ATOMIC_RELAXED, __ATOMIC_RELAXED))
            continue;
        seen |= WAITERS;
        /* After a timeout, take the lock over if its owner is dead. */
        if (syscall(SYS_futex, word, FUTEX_WAIT, seen, &wait, NULL, 0) != 0 && errno == ETIMEDOUT
            && kill((pid_t) (seen & ~WAITERS), 0) != 0 && errno == ESRCH
            && __atomic_compare_exchange_n(word, &seen, me | WAITERS, 0, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED))
            return;
    }
}

void lock_word(uint32_t *word)
{
    uint32_t me = own_pid, expected = 0;
    int saved = errno;
    for (int spin = 0; spin < 64; spin++, expected = 0)
        if (__atomic_compare_exchange_n(word, &expected, me, 0, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED)) return;
    lock_slow(word, me);
    errno = saved;
}

void unlock_word(uint32_t *word)
{
    int saved = errno;
    if (__atomic_exchange_n(word, 0, __ATOMIC_RELEASE) & WAITERS) syscall(SYS_futex, word, FUTEX_WAKE, 1, NULL, NULL, 0);
    errno = saved;
}

void map_locks(const char *locks)
{
    size_t length = 1024 * LOCK_SLOT_BYTES;
    int fd = -1;
    note_pid();
    if (pthread_atfork(NULL, NULL, note_pid) != 0) die("cannot follow", "forks");
    if (locks && *locks)
    {
        struct stat st;
        if ((fd = sys_openat(AT_FDCWD, locks, O_RDWR | O_CLOEXEC, 0)) < 0 || sys_fstat(fd, &st) != 0)
            die("cannot open REDOUBT_SHIM_LOCKS", locks);
        for (length = LOCK_SLOT_BYTES; length * 2 <= (size_t) st.st_size;) length *= 2;
        if (st.st_size < LOCK_SLOT_BYTES) die_with(EINVAL, "REDOUBT_SHIM_LOCKS is empty:", locks);
    }
    lock_slots = mmap(NULL, length, PROT_READ | PROT_WRITE, fd >= 0 ? MAP_SHARED : MAP_SHARED | MAP_ANONYMOUS, fd, 0);
    if (lock_slots == MAP_FAILED) die("cannot map", "the lock table");
    if (fd >= 0) sys_close(fd);
    lock_slot_mask = length / LOCK_SLOT_BYTES - 1;
}
