/*
 * Caches fetched pages. A page is written only while it is absent, under the file's lock, so an older one never replaces a newer one.
 *
 * It is left out if its bucket counts a change since the request, because a newer version may have been dropped meanwhile, or the file
 * truncated. The same holds if replay has skipped one of its records since then (skip.c). A failure never fails the read.
 */
#include "store.h"

#include "../files/cache.h"
#include "../files/checksum.h"
#include "../files/descriptors.h"
#include "../files/locks.h"
#include "../files/log_page.h"
#include "details.h"
#include "disk.h"
#include "fetch.h"
#include "skip.h"

#define SMALL_RELATION (1 << 20)

int is_small(int fd, off_t length) { return !is_scratch(fd) && (length <= SMALL_RELATION || !fd_files[fd].is_main_fork); }

/* Counts pages that could not be cached. Every read fetches them again. */
static void not_kept(int fd, uint32_t count)
{
    static int is_logged;
    if (log_page) __atomic_add_fetch(&log_page->not_kept, count, __ATOMIC_RELAXED);
    if (!is_logged) dprintf(2, "pgshim: a page of %s from storage cannot be cached: %s\n", fd_paths[fd], strerror(errno));
    is_logged = 1;
}

/* Records written pages in the page map. A writer can drop a page without the file's lock, so each page is checked for changes again. */
static void enter_pages(int fd, const struct fetched *f, uint32_t first, uint32_t count)
{
    for (uint32_t i = first; i < first + count; i++)
    {
        uint32_t block = f->block + i, sum = sum_of(f->pages[i]);
        struct map_hold hold = map_enter(fd_files[fd].id, block / CHUNK_PAGES);
        if (map_create(&hold))
        {
            map_note_stored(hold.entry, bit_of(block));
            note_use(hold.entry, cache_tick());
            if (hold.bucket->changes == f->states[i].changes)
            {
                hold.entry->sums[block % CHUNK_PAGES] = sum;
                set_bits(&hold.entry->pinned, bit_of(block), !fd_files[fd].is_main_fork);
                set_bits(&hold.entry->only, bit_of(block), is_scratch(fd));
            }
        }
        map_exit(&hold);
    }
}

static void write_run(int fd, const struct fetched *f, uint32_t first, uint32_t count)
{
    struct iovec iov[MAX_BLOCKS];
    int to = writable(fd);
    ssize_t done;
    for (uint32_t i = 0; i < count; i++)
    {
        iov[i] = (struct iovec) { f->pages[first + i], PAGE };
        if (!f->states[first + i].stored) charge_space(PAGE);
    }
    done = to < 0 ? -1 : sys_pwritev(to, iov, (int) count, (off_t) (f->block + first) * PAGE);
    if (done != (ssize_t) count * PAGE) not_kept(fd, count - (done > 0 ? (uint32_t) (done / PAGE) : 0));
    if (to >= 0 && to != fd) sys_close(to);
    if (done > 0) enter_pages(fd, f, first, (uint32_t) (done / PAGE));
}

/* Returns how many pages from the first on are still absent, and fills `now` with the present states. */
static uint32_t still_absent(int fd, const struct fetched *f, struct page_state *now)
{
    uint32_t absent = 0;
    map_look(fd_files[fd].id, f->block, f->count, now, NO_USE);
    while (absent < f->count && now[absent].sum == SUM_ABSENT) absent++;
    return absent;
}

uint32_t store_pages(int fd, const struct fetched *f)
{
    struct page_state now[MAX_BLOCKS];
    uint32_t *lock = lock_of_key(fd_files[fd].id.low), absent;
    off_t off = (off_t) f->block * PAGE, length = length_of_file(fd);
    int is_optional = fd_files[fd].is_main_fork || is_scratch(fd);
    if (is_optional && !((f->is_wanted || is_small(fd, length)) && disk_takes(f->states))) return still_absent(fd, f, now);

    lock_word(lock);
    absent = still_absent(fd, f, now);
    if (marks_sum(fd_paths[fd], off, (size_t) f->count * PAGE) == f->marks && off + (off_t) absent * PAGE <= length_of_file(fd))
    {
        for (uint32_t first = 0, end = 0; first < absent; first = ++end)
        {
            while (end < absent && now[end].changes == f->states[end].changes && !lacks_flag(&f->states[end], f->pages[end])) end++;
            if (end > first) write_run(fd, f, first, end - first);
        }
    }
    unlock_word(lock);
    wake_writeback();
    return absent;
}
