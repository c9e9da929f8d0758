/*
 * Limits the load on the cache's disk.
 *
 * Writes: the map counts dirty bytes, the agent writes them back and sets their limits (Writeback.cs). The kernel thus never has to slow a
 * writer, which could be one that writes WAL.
 *
 * Reads: the number of processes that wait for the disk is limited, so that it is as fast as storage on average. The others ask
 * storage, unless the kernel has their page in memory. Averages are used because a throttled disk serves a burst and then nothing.
 */
#include "disk.h"

#include "../base/process.h"
#include "../files/cache.h"

#define MAX_WRITEBACK_WAIT_MS 1000
#define MAX_DISK_READERS 256
#define FROM_MEMORY_US 40    /* a quicker read says nothing of the disk */
#define READS_OF_ROUND 64
#define ONE_READ (1ULL << 48) /* in disk_round, above the sum of their microseconds */

#define LOAD(field) __atomic_load_n(&(field), __ATOMIC_RELAXED)
#define STORE(field, value) __atomic_store_n(&(field), value, __ATOMIC_RELAXED)

uint32_t cache_tick(void) { return cache ? LOAD(cache->tick) : 0; }

int disk_takes(const struct page_state *state)
{
    if (!cache) return 1;
    if (!state->stored && LOAD(cache->room) <= 0) { charge_space(0); return 0; }
    return state->dirty ? LOAD(cache->most_dirty) > 0 : LOAD(page_map->dirty) < LOAD(cache->most_dirty);
}

void wake_writeback(void)
{
    if (cache && LOAD(page_map->dirty) > LOAD(cache->most_dirty) / 2 && LOAD(cache->writeback_sleeps)
        && __atomic_exchange_n(&cache->writeback_sleeps, 0, __ATOMIC_SEQ_CST))
        syscall(SYS_futex, &cache->writeback_sleeps, FUTEX_WAKE, 1, NULL, NULL, 0);
}

void await_writeback(void)
{
    const struct timespec pause = { 0, 1000000 };
    for (int64_t since = 0; cache && LOAD(page_map->dirty) > LOAD(cache->most_forced);)
    {
        if (!since) since = now_ms();
        if (now_ms() - since > MAX_WRITEBACK_WAIT_MS || is_interrupted("", since)) return;
        wake_writeback();
        nanosleep(&pause, NULL);
    }
}

/* Whether the kernel has the page in memory. It asks mincore, because even a read that does not wait would queue the page at the disk. */
static int is_in_memory(int fd, off_t off)
{
    long unit = sysconf(_SC_PAGESIZE);
    unsigned char is_resident = 1;
    void *mapped = mmap(NULL, (size_t) unit, PROT_READ, MAP_SHARED, fd, off / unit * unit);
    if (mapped == MAP_FAILED) return 1;
    mincore(mapped, (size_t) unit, &is_resident);
    munmap(mapped, (size_t) unit);
    return is_resident & 1;
}

int disk_is_busy(int fd, off_t off)
{
    return cache && LOAD(cache->disk_readers) >= LOAD(cache->most_disk_readers) && !is_in_memory(fd, off);
}

/* After each round of reads, lowers the limit of readers if the disk was slower than storage, and raises it otherwise. */
static void adapt_reader_limit(int64_t took_us, int pages)
{
    uint64_t round, most = LOAD(cache->most_disk_readers), disk_us, miss_us;
    if (took_us <= FROM_MEMORY_US * pages) return;
    round = __atomic_add_fetch(&cache->disk_round, ONE_READ + (uint64_t) (took_us - FROM_MEMORY_US * (pages - 1)), __ATOMIC_RELAXED);
    if (round / ONE_READ != READS_OF_ROUND) return;
    STORE(cache->disk_round, 0);
    disk_us = round % ONE_READ / READS_OF_ROUND;
    miss_us = LOAD(cache->miss_us);
    most = disk_us > miss_us ? most * miss_us / disk_us : most + 1 + most / 8;
    if (most > MAX_DISK_READERS) most = MAX_DISK_READERS;
    STORE(cache->most_disk_readers, (uint32_t) (most < 1 ? 1 : most));
}

ssize_t read_from_disk(int fd, const struct iovec *iov, int n, off_t off)
{
    int64_t began;
    ssize_t got;
    /* Another program may be killed in the read, and would be counted for good. */
    if (!cache || !postmaster_pid) return sys_preadv(fd, iov, n, off);
    began = now_us();
    __atomic_add_fetch(&cache->disk_readers, 1, __ATOMIC_RELAXED);
    got = sys_preadv(fd, iov, n, off);
    __atomic_sub_fetch(&cache->disk_readers, 1, __ATOMIC_RELAXED);
    adapt_reader_limit(now_us() - began, n);
    return got;
}

void note_miss(int64_t began)
{
    int64_t took_us = now_us() - began;
    if (cache) STORE(cache->miss_us, (uint32_t) (((READS_OF_ROUND - 1) * (int64_t) LOAD(cache->miss_us) + took_us) / READS_OF_ROUND));
}
