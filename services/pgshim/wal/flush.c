/*
 * The commit path: a sync of WAL wakes the agent, and waits for the write quorum.
 *
 * A write raises log_page.written_end, then increments log_page.writes. The agent answers with log_page.durable: the
 * newest count of writes whose complete records are all on a write quorum. A sync waits until that reaches the count it found at its start.
 *
 * A sync never fails, because PostgreSQL would panic. It never returns early: not for a signal, and not if the agent is gone or fenced.
 */
#include "flush.h"

#include "../base/process.h"
#include "../files/cache.h"
#include "../files/descriptors.h"
#include "../files/log_page.h"
#include "overlap.h"
#include "proofs.h"

/* The WAL writer writes each page of asynchronous commits when it is full. A round to the quorum for each would slow their sessions. */
#define UNFLUSHED_BATCH (256 << 10)

#define ALLOCATION (1 << 20)

/* Retries on a full disk, because an error would end the server. */
static ssize_t write_with_retries(int fd, const struct iovec *iov, int n, off_t off, size_t length)
{
    /* Let the agent evict older WAL first. The last free space is for the other writes that must not fail. */
    if (cache && __atomic_load_n(&cache->room, __ATOMIC_RELAXED) < -__atomic_load_n(&cache->low, __ATOMIC_RELAXED))
        await_eviction(now_ms() + INTERRUPT_POLL_MS, __atomic_load_n(&cache->measured, __ATOMIC_SEQ_CST));
    for (;;)
    {
        ssize_t done = sys_pwritev(fd, iov, n, off);
        if (!cache || (done < 0 ? errno != ENOSPC : (size_t) done == length)) return done;
        await_eviction(INT64_MAX, 0);
    }
}

/* Only the agent clears agent_sleeps, because a sync may come without a new write, just before the agent falls asleep. */
static void wake_agent(void)
{
    int saved = errno;
    if (__atomic_load_n(&log_page->agent_sleeps, __ATOMIC_SEQ_CST))
        syscall(SYS_futex, &log_page->writes, FUTEX_WAKE, 1, NULL, NULL, 0);
    errno = saved;
}

/* Publishes a write from an LSN on. The agent relies on the order: the end, then records_end, then the count. */
static void log_written(const char *bytes, uint64_t at, size_t length, uint64_t final)
{
    uint64_t end = at + length, seen;
    if (!log_page) return;
    seen = __atomic_load_n(&log_page->written_end, __ATOMIC_RELAXED);
    while (seen < end && !__atomic_compare_exchange_n(&log_page->written_end, &seen, end, 0, __ATOMIC_RELAXED, __ATOMIC_RELAXED)) { }
    if (final) note_written(bytes, at, final);
    __atomic_add_fetch(&log_page->writes, 1, __ATOMIC_SEQ_CST);
    if (end / UNFLUSHED_BATCH > seen / UNFLUSHED_BATCH) wake_agent();
}

/*
 * Allocates the WAL file's blocks a mebibyte ahead. With ext4's delayed allocation, once the dirty blocks without a place exceed the free
 * ones, each write waits until all are written. A full cache has few free blocks, so WAL gets its place first. A failure is harmless.
 */
static void allocate_ahead(int fd, uint64_t start, off_t off, size_t length)
{
    static uint64_t allocated_end;
    off_t from = (off + ALLOCATION - 1) / ALLOCATION * ALLOCATION, to = (off + (off_t) length + ALLOCATION - 1) / ALLOCATION * ALLOCATION;
    int saved = errno;
    if (!cache || from == to || allocated_end == start + (uint64_t) to) return;
    allocated_end = start + (uint64_t) to;
    syscall(SYS_fallocate, fd, FALLOC_FL_KEEP_SIZE, from, to - from);
    errno = saved;
}

ssize_t log_write(int fd, const struct iovec *iov, int n, off_t off)
{
    uint64_t start;
    struct iovec rest = n == 1 ? *iov : (struct iovec) { NULL, 0 };
    size_t length = length_of(iov, n), skipped;
    ssize_t done;
    memcpy(&start, fd_paths[fd], sizeof start);
    skipped = overlap_skip(start + (uint64_t) off, length, n);
    if (skipped == length) return (ssize_t) length;
    rest.iov_base = (char *) rest.iov_base + skipped, rest.iov_len -= skipped, off += (off_t) skipped, length -= skipped;
    charge_space(length);
    allocate_ahead(fd, start, off, length);
    if ((done = write_with_retries(fd, skipped ? &rest : iov, n, off, length)) <= 0) return done;
    log_written(rest.iov_base, start + (uint64_t) off, (size_t) done, (size_t) done == length ? overlap_written() : 0);
    return done + (ssize_t) skipped;
}

static void await_durable(uint32_t target)
{
    struct timespec until;
    int saved = errno, sleeps = 0;
    for (;;)
    {
        uint32_t durable = __atomic_load_n(&log_page->durable, __ATOMIC_SEQ_CST);
        if ((int32_t) (durable - target) >= 0) break;
        if (!sleeps) wake_agent();
        /* Register before reading the word again, so that the agent sees a sleeper if it changes the word after that read. */
        if (!sleeps) { __atomic_add_fetch(&log_page->sleepers, 1, __ATOMIC_SEQ_CST); sleeps = 1; continue; }
        clock_gettime(CLOCK_MONOTONIC, &until);
        until.tv_sec++;
        /* A sleeper waits on the bit of its count modulo 32, and the agent wakes only the bits of the counts that have become durable. */
        if (syscall(SYS_futex, &log_page->durable, FUTEX_WAIT_BITSET, durable, &until, NULL, 1u << target % 32) != 0 && errno == ETIMEDOUT)
            leave_if_orphaned();
    }
    if (sleeps) __atomic_sub_fetch(&log_page->sleepers, 1, __ATOMIC_SEQ_CST);
    errno = saved;
}

int log_sync(void)
{
    if (log_page) await_durable(__atomic_load_n(&log_page->writes, __ATOMIC_SEQ_CST));
    return 0;
}

int log_flush_sync(void)
{
    uint32_t target;
    uint64_t end;
    if (!log_page || !__atomic_load_n(&log_page->overlaps, __ATOMIC_RELAXED)) return log_sync();
    target = __atomic_load_n(&log_page->writes, __ATOMIC_SEQ_CST);
    end = overlap_release(__atomic_load_n(&log_page->written_end, __ATOMIC_RELAXED));
    await_durable(target);
    if (end) overlap_resume(end, log_sync);
    return 0;
}
