/*
 * Reads pages. A local page is verified by its checksum in the page map. An absent page is fetched (fetch.c) and cached (store.c).
 *
 * A read takes no file lock. If a page is written or evicted meanwhile, its checksum fails, and it is read again under the lock. A page
 * that still fails is damaged: it becomes absent if storage has it, and otherwise the read fails.
 */
#include "reads.h"

#include "../base/environment.h"
#include "../base/process.h"
#include "../files/cache.h"
#include "../files/checksum.h"
#include "../files/descriptors.h"
#include "../files/locks.h"
#include "details.h"
#include "disk.h"
#include "fetch.h"
#include "logged.h"
#include "skip.h"
#include "store.h"
#include "usage.h"

#define LOGGED_POLL_MS 20
#define NEW_RELATION_MS 1000 /* until then the agent may not have seen the record that creates a relation */

/* Returns how many pages from the first on have their checksums. What a failing disk does not give is zeros, and so fails them. */
static uint32_t read_local(int fd, uint32_t block, uint32_t count, char *const *pages, const struct page_state *states)
{
    struct iovec iov[MAX_BLOCKS];
    ssize_t got;
    uint32_t verified = 0;
    for (uint32_t i = 0; i < count; i++) iov[i] = (struct iovec) { pages[i], PAGE };
    do got = read_from_disk(fd, iov, (int) count, (off_t) block * PAGE);
    while (got < 0 && errno == EINTR);
    for (; verified < count; verified++, got -= PAGE)
    {
        if (got < PAGE) memset(pages[verified] + (got > 0 ? got : 0), 0, (size_t) (got > 0 ? PAGE - got : PAGE));
        if (sum_of(pages[verified]) != states[verified].sum) break;
    }
    return verified;
}

/* The LSN from which on storage has a local page. The pages of SLRUs and maps change without a new LSN. */
static uint64_t lsn_of(int fd, const struct page_state *state)
{
    uint64_t written = fd_files[fd].is_main_fork ? state->newest : state->written_at;
    return written > state->dropped ? written : state->dropped;
}

static int await_storage(int fd, uint64_t lsn)
{
    const struct timespec pause = { 0, LOGGED_POLL_MS * 1000000 };
    int64_t since = now_ms();
    while (!storage_has(fd, lsn))
    {
        int64_t limit = logged_since(fd) == UINT64_MAX || replays() ? NEW_RELATION_MS : timeout_ms;
        if (!cache || now_ms() - since > limit || is_interrupted(fd_paths[fd], since)) return 0;
        nanosleep(&pause, NULL);
    }
    return 1;
}

/* Returns 0 if the page is to be read again, or -1 with EIO. A free space map only gives hints, so zeros can replace its page. */
static int replace_damaged(int fd, uint32_t block, const struct page_state *state)
{
    uint64_t lsn = lsn_of(fd, state);
    struct map_hold hold;
    int is_lost = state->only || !await_storage(fd, lsn), is_same;
    if (is_lost && !strstr(fd_paths[fd], "_fsm"))
    {
        add_to(&page_map->lost, 1);
        dprintf(2, "pgshim: block %u of %s is damaged on the cache's disk, and storage does not have it\n", block, fd_paths[fd]);
        errno = EIO;
        return -1;
    }
    hold = map_enter(fd_files[fd].id, block / CHUNK_PAGES);
    is_same = hold.entry && hold.entry->sums[block % CHUNK_PAGES] == state->sum && hold.entry->written_at == state->written_at;
    if (is_same)
    {
        hold.entry->sums[block % CHUNK_PAGES] = is_lost ? SUM_ZEROS : SUM_ABSENT;
        set_bits(&hold.entry->pinned, bit_of(block), 0);
        if (!is_lost && lsn > hold.entry->dropped) hold.entry->dropped = lsn;
        hold.bucket->changes++;
    }
    map_exit(&hold);
    if (!is_same) return 0;
    add_to(&page_map->damaged, 1);
    dprintf(2, "pgshim: block %u of %s is damaged on the cache's disk, and is %s\n", block, fd_paths[fd],
            is_lost ? "emptied" : "fetched again");
    return 0;
}

/* After a failed checksum. Returns 1 with the page and its state, 0 if it is to be read again, or -1 with errno. */
static int read_locked(int fd, uint32_t block, char *const *page, struct page_state *state)
{
    uint32_t *lock = lock_of_key(fd_files[fd].id.low);
    int is_local, is_verified;
    lock_word(lock);
    map_look(fd_files[fd].id, block, 1, state, NO_USE);
    is_local = state->sum > SUM_ZEROS;
    is_verified = is_local && read_local(fd, block, 1, page, state) == 1;
    unlock_word(lock);
    return is_local && !is_verified ? replace_damaged(fd, block, state) : is_verified;
}

static int fetch_timed(int fd, uint32_t block, uint32_t count, uint64_t at_least, char *const *pages)
{
    int64_t began = now_us();
    int result = fetch_pages(fd_paths[fd], block, count, at_least, pages);
    /* Only reads of one page are timed, and not those that waited for a prefetch, whose time includes a write to the local disk. */
    if (count == 1 && result != READ_AGAIN) note_miss(began);
    return result;
}

/* Reads local pages from storage while the disk is busy. Returns how many, or 0 if the disk must serve them. */
static int read_around_disk(int fd, uint32_t block, uint32_t count, char *const *pages, const struct page_state *states)
{
    uint64_t lsn = 0;
    uint32_t n = 0;
    int result;
    for (; n < count && !states[n].pinned; n++)
        if (lsn_of(fd, &states[n]) > lsn) lsn = lsn_of(fd, &states[n]);
    if (n == 0 || !disk_is_busy(fd, (off_t) block * PAGE) || !storage_has(fd, lsn)) return 0;
    result = fetch_timed(fd, block, n, lsn, pages);
    return result == 0 || result == NOT_TO_KEEP ? (int) n : 0;
}

static int read_absent(int fd, uint32_t block, uint32_t count, char *const *pages, const struct page_state *states)
{
    struct fetched fetched = { block, count, pages, states, marks_sum(fd_paths[fd], (off_t) block * PAGE, (size_t) count * PAGE), 0 };
    uint64_t at_least = 0;
    int result;
    for (uint32_t i = 0; i < count; i++)
        if (states[i].dropped > at_least) at_least = states[i].dropped;
    if ((result = fetch_timed(fd, block, count, at_least, pages)) < 0) return -1;
    fetched.is_wanted = result == 0;
    return result == READ_AGAIN ? 0 : (int) store_pages(fd, &fetched);
}

static uint32_t kind_of_sum(uint32_t sum) { return sum > SUM_ZEROS ? SUM_ZEROS + 1 : sum; }

/* Reads the first pages that are of one kind. Returns how many, which is 0 if the map has changed meanwhile, or -1 with errno. */
static int read_some(int fd, uint32_t block, uint32_t count, char *const *pages)
{
    struct page_state states[MAX_BLOCKS];
    uint32_t run = 1;
    int done;
    map_look(fd_files[fd].id, block, count, states, cache_tick());
    while (run < count && kind_of_sum(states[run].sum) == kind_of_sum(states[0].sum)) run++;
    if (states[0].sum == SUM_ZEROS)
    {
        for (uint32_t i = 0; i < run; i++) memset(pages[i], 0, PAGE);
        return (int) run;
    }

    if (states[0].sum == SUM_ABSENT) done = read_absent(fd, block, run, pages, states);
    else
    {
        done = read_around_disk(fd, block, run, pages, states);
        if (!done) done = (int) read_local(fd, block, run, pages, states);
        if (!done) done = read_locked(fd, block, pages, states);
    }
    for (int i = 0; i < done; i++) restore_details(fd_files[fd].id, block + (uint32_t) i, &states[i], pages[i]);
    return done;
}

static int read_pages(int fd, uint32_t block, uint32_t count, char *const *pages)
{
    for (uint32_t at = 0; at < count;)
    {
        int done = read_some(fd, block + at, count - at, pages + at);
        if (done < 0) return -1;
        at += (uint32_t) done;
    }
    return 0;
}

/* Logical decoding writes and reads its files a few bytes at a time. The buffer serves again while it has the page's checksum. */
char *read_whole_page(int fd, uint32_t block)
{
    static char buffer[PAGE] __attribute__((aligned(4096)));
    static uint64_t held_serial;
    static uint32_t held_block;
    struct page_state state;
    char *page = buffer;
    if (held_serial == fd_files[fd].serial && held_block == block && is_scratch(fd))
    {
        map_look(fd_files[fd].id, block, 1, &state, cache_tick());
        if (state.sum == sum_of(page)) return page;
    }
    held_serial = fd_files[fd].serial, held_block = block;
    if ((off_t) block * PAGE >= length_of_file(fd)) return memset(page, 0, PAGE);
    return read_pages(fd, block, 1, &page) == 0 ? page : NULL;
}

/* Reads a range that is not made of whole pages. */
static int read_parts(int fd, char *to, size_t length, off_t off)
{
    while (length > 0)
    {
        size_t skipped = (size_t) (off % PAGE), part = length < PAGE - skipped ? length : PAGE - skipped;
        const char *page = read_whole_page(fd, (uint32_t) (off / PAGE));
        if (!page) return -1;
        memcpy(to, page + skipped, part);
        to += part, off += (off_t) part, length -= part;
    }
    return 0;
}

/* Fills the buffers from an offset on. Whole pages are collected, even across buffers, and read together; the rest is read in parts. */
static int read_buffers(int fd, const struct iovec *iov, off_t off, size_t length)
{
    char *pages[MAX_BLOCKS];
    uint32_t count = 0;
    for (size_t at = 0; length > 0 || count > 0;)
    {
        size_t available = length == 0 || iov->iov_len - at > length ? length : iov->iov_len - at;
        if (length > 0 && available == 0) iov++, at = 0;
        else if (available >= PAGE && off % PAGE == 0 && count < MAX_BLOCKS)
        {
            pages[count++] = (char *) iov->iov_base + at;
            at += PAGE, off += PAGE, length -= PAGE;
        }
        else if (count > 0)
        {
            if (read_pages(fd, (uint32_t) (off / PAGE) - count, count, pages) != 0) return -1;
            count = 0;
        }
        else
        {
            if (read_parts(fd, (char *) iov->iov_base + at, available, off) != 0) return -1;
            at += available, off += (off_t) available, length -= available;
        }
    }
    return 0;
}

ssize_t pages_preadv(int fd, const struct iovec *iov, int n, off_t off)
{
    off_t size = length_of_file(fd);
    size_t length = length_of(iov, n);
    int saved = errno;
    if (off < 0) { errno = EINVAL; return -1; }
    /* A dropped relation reads as one that was truncated. A temporary file must not seem to end early. */
    if (size < 0 && is_scratch(fd)) { errno = EIO; return -1; }
    if (off >= size) return 0;
    if (length > (size_t) (size - off)) length = (size_t) (size - off);
    report_read(fd, off, length);
    if (cache) add_to(&cache->reads, length / PAGE);
    if (read_buffers(fd, iov, off, length) != 0) return -1;
    errno = saved;
    return (ssize_t) length;
}

ssize_t pages_read(int fd, void *buf, size_t count)
{
    struct iovec iov = { buf, count };
    off_t start = sys_lseek(fd, 0, SEEK_CUR);
    ssize_t got = start < 0 ? -1 : pages_preadv(fd, &iov, 1, start);
    return got > 0 && sys_lseek(fd, start + got, SEEK_SET) < 0 ? -1 : got;
}

int prefetch_absent(int fd, off_t off, off_t length)
{
    struct page_state state;
    off_t size = length_of_file(fd), start = off / PAGE * PAGE;
    int saved = errno;
    if (start >= size) return 0;
    map_look(fd_files[fd].id, (uint32_t) (start / PAGE), 1, &state, NO_USE);
    /* recovery_prefetch asks for the pages of every record, including those that will be skipped. */
    if (state.sum == SUM_ABSENT && !(replays() && skip_is_on()))
        prefetch_pages(fd_paths[fd], start, length == 0 || length > size - start ? size : start + length);
    errno = saved;
    return state.sum <= SUM_ZEROS;
}
