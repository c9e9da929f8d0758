/*
 * Writes: the map counts dirty bytes, the agent writes them back and sets their limits (Writeback.cs). The kernel thus never has to slow a
 * writer, which could be one that writes WAL.
 *
 * Reads: the number of processes that may wait for the disk is halved after a read that took longer than two from storage, and grows by
 * one after a quicker one. The others ask storage, unless the kernel has their page in memory.
 */
#include "disk.h"

#include "../base/process.h"
#include "../files/cache.h"

#define MOST_WRITEBACK_WAIT_MS 1000
#define MOST_DISK_READERS 256
#define FROM_MEMORY_US 40    /* a quicker read says nothing of the disk */
#define MEMORY_READS_A_STEP 64

#define LOAD(field) __atomic_load_n(&(field), __ATOMIC_RELAXED)
#define STORE(field, value) __atomic_store_n(&(field), value, __ATOMIC_RELAXED)

uint32_t cache_tick(void) { return cache ? LOAD(cache->tick) : 0; }

int disk_takes(const struct page_state *state)
{
    if (!cache) return 1;
    if (!state->stored && LOAD(cache->room) <= 0) { take_room(0); return 0; }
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
        if (now_ms() - since > MOST_WRITEBACK_WAIT_MS || is_interrupted("", since)) return;
        wake_writeback();
        nanosleep(&pause, NULL);
    }
}

/* A read that does not wait would still queue the page at the disk. */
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

static void judge_read(int64_t took_us, int pages)
{
    static unsigned memory_reads;
    uint32_t most = LOAD(cache->most_disk_readers);
    if (took_us > 2 * ((int64_t) LOAD(cache->miss_us) + FROM_MEMORY_US * pages)) STORE(cache->most_disk_readers, most / 2 + (most < 2));
    else if (most < MOST_DISK_READERS && (took_us > FROM_MEMORY_US * pages || ++memory_reads % MEMORY_READS_A_STEP == 0))
        STORE(cache->most_disk_readers, most + 1);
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
    judge_read(now_us() - began, n);
    return got;
}

void note_miss(int64_t began)
{
    if (cache) STORE(cache->miss_us, (uint32_t) ((15 * (int64_t) LOAD(cache->miss_us) + now_us() - began) / 16));
}
