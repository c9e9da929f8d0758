/* Keeps the budget of free space on the cache's disk, and waits for the agent's eviction. cache.h has the rules. */
#include "cache.h"

#include "../base/process.h"

#define CACHE_MAGIC 0x43434452u

struct cache_page *cache;

void map_cache(const char *path)
{
    struct stat st;
    int fd = sys_openat(AT_FDCWD, path, O_RDWR | O_CLOEXEC, 0);
    if (fd < 0 || sys_fstat(fd, &st) != 0) die("cannot open REDOUBT_SHIM_CACHE", path);
    if (st.st_size < (off_t) sizeof *cache) die_with(EINVAL, "REDOUBT_SHIM_CACHE is too short:", path);
    cache = mmap(NULL, (size_t) st.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (cache == MAP_FAILED) die("cannot map", path);
    if (cache->magic != CACHE_MAGIC || cache->version != 4) die_with(EPROTO, "not made by this agent:", path);
    sys_close(fd);
}

static void wake_agent(void)
{
    __atomic_add_fetch(&cache->wanted, 1, __ATOMIC_SEQ_CST);
    if (__atomic_load_n(&cache->agent_sleeps, __ATOMIC_SEQ_CST) && __atomic_exchange_n(&cache->agent_sleeps, 0, __ATOMIC_SEQ_CST))
        syscall(SYS_futex, &cache->wanted, FUTEX_WAKE, 1, NULL, NULL, 0);
}

int charge_space(size_t bytes)
{
    int saved = errno;
    int64_t left;
    if (!cache) return 1;
    left = __atomic_sub_fetch(&cache->room, (int64_t) bytes, __ATOMIC_RELAXED);
    if (left < __atomic_load_n(&cache->low, __ATOMIC_RELAXED)) wake_agent();
    errno = saved;
    return left >= 0;
}

int await_eviction(int64_t deadline, uint32_t since)
{
    struct timespec wait = { 0, INTERRUPT_POLL_MS * 1000000 };
    uint32_t seen = __atomic_load_n(&cache->measured, __ATOMIC_SEQ_CST);
    if (now_ms() >= deadline) return 0;
    wake_agent();
    if (syscall(SYS_futex, &cache->measured, FUTEX_WAIT, seen, &wait, NULL, 0) != 0 && errno == ETIMEDOUT) leave_if_orphaned();
    /* Only the second measurement is sure to have begun after the caller's request. */
    return __atomic_load_n(&cache->measured, __ATOMIC_SEQ_CST) - since < 2 || !__atomic_load_n(&cache->full, __ATOMIC_RELAXED)
        || __atomic_load_n(&cache->room, __ATOMIC_RELAXED) > 0;
}

int await_free_space(void)
{
    int64_t start = 0;
    uint32_t since = cache ? __atomic_load_n(&cache->measured, __ATOMIC_SEQ_CST) : 0;
    while (cache && __atomic_load_n(&cache->room, __ATOMIC_RELAXED) <= 0)
    {
        if (!start) start = now_ms();
        if (is_interrupted("", start)) obey_interrupt();
        else if (await_eviction(replays() ? INT64_MAX : start + SPACE_WAIT_MS, since) || replays()) continue;
        errno = ENOSPC;
        return 0;
    }
    return 1;
}
