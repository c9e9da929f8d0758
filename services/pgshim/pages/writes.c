/*
 * Writes pages. details.c finds what the WAL does not have of a page, and disk.c decides whether the disk keeps up. The page is then either
 * kept on the disk, or dropped: it is not written, and the page map notes from which LSN on storage has it.
 *
 * An absent page is read from storage, so a file must not grow by absent pages: the map records new pages as zeros. If they could not be
 * dropped later, the zeros are also written, so that a full disk fails the statement and not a checkpoint.
 *
 * While storage is nearly full, a large relation cannot grow: ENOSPC ends the statement. Commands that free space still work, because
 * TRUNCATE and VACUUM make small files, and DELETE and DROP write to existing pages.
 */
#include "writes.h"

#include "../base/process.h"
#include "../files/cache.h"
#include "../files/checksum.h"
#include "../files/descriptors.h"
#include "../files/locks.h"
#include "../files/log_page.h"
#include "details.h"
#include "disk.h"
#include "logged.h"
#include "reads.h"
#include "store.h"

#define GROWS_BY (1 << 20)

static char zeros[65536] __attribute__((aligned(4096)));

/* A page's new contents. Only a temporary file's last page is shorter than PAGE; zeros follow it. */
struct change
{
    uint32_t block, sum;
    const char *page;
    size_t length;
    struct page_details details;
};

/* The arguments of await_eviction, kept across the retries of one write. The deadline is 0 before the first. */
struct space_wait { int64_t deadline; uint32_t since; };

static uint32_t *lock_of(int fd) { return lock_of_key(fd_files[fd].id.low); }

static off_t end_of(const struct change *c) { return (off_t) c->block * PAGE + (off_t) c->length; }

/* Whether storage has the space for a file of that length. */
static int may_grow(int fd, off_t length)
{
    if (is_scratch(fd) || is_small(fd, length) || !is_storage_full()) return 1;
    errno = ENOSPC;
    return 0;
}

/* Waits until the disk takes bytes that extend a file. Hold no lock, because eviction needs it. */
static int await_disk(int fd, off_t length)
{
    if (is_small(fd, length)) return 1;
    await_writeback();
    return await_free_space();
}

/*
 * Waits only if the budget of free space is far overdrawn. Growth that writes nothing needs no space now, but its pages may turn out to be
 * pinned, as in a GIN index that is being built.
 */
static int await_reserve(int fd, off_t length)
{
    if (!cache || is_small(fd, length)) return 1;
    return __atomic_load_n(&cache->room, __ATOMIC_RELAXED) > -__atomic_load_n(&cache->low, __ATOMIC_RELAXED) / 2 || await_free_space();
}

/* Waits for eviction after a write has failed with ENOSPC, and returns whether to try again. The caller must hold no lock. */
static int await_retry(struct space_wait *wait)
{
    int may_retry;
    if (!cache || errno != ENOSPC) return 0;
    if (!wait->deadline)
    {
        wait->deadline = replays() ? INT64_MAX : now_ms() + SPACE_WAIT_MS;
        wait->since = __atomic_load_n(&cache->measured, __ATOMIC_SEQ_CST);
    }
    may_retry = await_eviction(wait->deadline, wait->since) || replays();
    errno = ENOSPC;
    return may_retry;
}

static int write_all(int fd, const char *bytes, size_t length, off_t off)
{
    while (length > 0)
    {
        ssize_t done = sys_pwrite(fd, bytes, length, off);
        if (done < 0 && errno == EINTR) continue;
        if (done <= 0) { if (done == 0) errno = ENOSPC; return -1; }
        bytes += done, length -= (size_t) done, off += done;
    }
    return 0;
}

/* Takes back what a failed extension has added to the file. The caller holds the lock. */
static int undo_growth(int fd, off_t size)
{
    int saved = errno;
    syscall(SYS_ftruncate, fd, size);
    errno = saved;
    return -1;
}

/*
 * Whether pages of zeros are only noted in the map, and not written. That holds for the main fork of a logged relation. A short relation
 * writes them while the disk keeps up, which saves asking the agent whether it is logged.
 */
static int skips_zeros(int fd, off_t length, const struct page_state *state)
{
    return fd_files[fd].is_main_fork && !(is_small(fd, length) && disk_takes(state)) && logged_since(fd) != UINT64_MAX;
}

/* ---- growth ---- */

/* Records the pages between two offsets as zeros in the map. is_stored says whether they were also written. */
static int enter_zeros(int fd, off_t from, off_t to, int is_stored)
{
    for (uint32_t block = (uint32_t) ((from + PAGE - 1) / PAGE); (off_t) block * PAGE < to;)
    {
        struct map_hold hold = map_enter(fd_files[fd].id, block / CHUNK_PAGES);
        struct map_entry *entry = map_create(&hold);
        while (entry && (off_t) block * PAGE < to && block / CHUNK_PAGES == hold.number)
        {
            entry->sums[block % CHUNK_PAGES] = SUM_ZEROS;
            note_use(entry, cache_tick());
            if (is_stored) map_note_stored(entry, bit_of(block));
            block++;
        }
        map_exit(&hold);
        if (!entry) return -1;
    }
    return 0;
}

/* The caller holds the lock. The length comes last, or a reader would find the new pages absent. */
static int add_zeros(int fd, off_t size, off_t end, int is_stored)
{
    if (!is_stored) return enter_zeros(fd, size, end, 0) == 0 ? resize_file(fd, fd_files[fd].id, end) : -1;
    charge_space((size_t) (end - size));
    for (off_t at = size; at < end; at += (off_t) sizeof zeros)
        if (write_all(fd, zeros, end - at < (off_t) sizeof zeros ? (size_t) (end - at) : sizeof zeros, at) != 0)
            return undo_growth(fd, size);
    if (enter_zeros(fd, size, end, 1) != 0) return undo_growth(fd, size);
    note_length(fd_files[fd].id, end);
    return 0;
}

/* Extends a file with zeros. It works in steps, so that earlier steps can be evicted and the file can outgrow the disk. */
static int grow(int fd, off_t length)
{
    const struct page_state new_page = { 0 };
    struct space_wait wait = { 0 };
    for (off_t size; (size = length_of_file(fd)) >= 0 && size < length;)
    {
        off_t end = length - size > GROWS_BY ? size + GROWS_BY : length;
        int is_stored = !skips_zeros(fd, end, &new_page), result = 0;
        if (!may_grow(fd, end) || !(is_stored ? await_disk(fd, end) : await_reserve(fd, end))) return -1;
        lock_word(lock_of(fd));
        if ((size = length_of_file(fd)) >= 0 && size < end) result = add_zeros(fd, size, end, is_stored);
        unlock_word(lock_of(fd));
        wake_writeback();
        if (result != 0 && !await_retry(&wait)) return -1;
    }
    return 0;
}

/* ---- pages ---- */

/* Records a page's new state in the map: local if is_stored, and otherwise absent or zeros. Returns 0, or -1 with ENOSPC. */
static int enter_page(int fd, const struct change *c, int is_stored)
{
    uint64_t end = wal_end(), written_at = end ? end : 1;
    uint32_t sum = is_stored || c->sum == SUM_ZEROS ? c->sum : SUM_ABSENT;
    struct map_hold hold = map_enter(fd_files[fd].id, c->block / CHUNK_PAGES);
    int result = map_create(&hold) ? save_details(hold.entry, c->block, &c->details) : -1;
    if (result != 0 && hold.entry && is_stored)
    {
        /* The map has no space for the page's command IDs, so the page is pinned as the only copy. */
        static const struct page_details only_here = { .pinned = 1, .only = 1 };
        result = save_details(hold.entry, c->block, &only_here);
        if (c->details.lsn > hold.entry->newest) hold.entry->newest = c->details.lsn;
    }
    if (result == 0)
    {
        hold.entry->sums[c->block % CHUNK_PAGES] = sum;
        if (written_at > hold.entry->written_at) hold.entry->written_at = written_at;
        if (sum == SUM_ABSENT && c->details.lsn > hold.entry->dropped) hold.entry->dropped = c->details.lsn;
        if (!is_stored) hold.bucket->changes++;
        if (is_stored) map_note_stored(hold.entry, bit_of(c->block)), note_use(hold.entry, cache_tick());
    }
    map_exit(&hold);
    add_to(&page_map->writes, 1);
    if (result == 0 && sum == SUM_ABSENT) add_to(&page_map->dropped, 1);
    return result;
}

/*
 * Records a write without making it. Unless the file grows, that needs neither its lock nor a system call. The outdated bytes stay on the
 * disk until their space is needed.
 */
static int drop_page(int fd, const struct change *c, off_t size)
{
    int result = 0;
    if (end_of(c) <= size) return enter_page(fd, c, 0);
    lock_word(lock_of(fd));
    if ((size = length_of_file(fd)) >= 0 && (result = enter_page(fd, c, 0)) == 0 && end_of(c) > size)
        result = resize_file(fd, fd_files[fd].id, end_of(c));
    unlock_word(lock_of(fd));
    return result;
}

static int keep_page(int fd, const struct change *c, const struct page_state *state)
{
    int result = 0;
    off_t size;
    if (!state->stored) charge_space(PAGE);
    lock_word(lock_of(fd));
    if ((size = length_of_file(fd)) >= 0)
    {
        result = write_all(fd, c->page, c->length, (off_t) c->block * PAGE) == 0 ? enter_page(fd, c, 1) : -1;
        if (end_of(c) > size && result == 0) note_length(fd_files[fd].id, end_of(c));
        if (end_of(c) > size && result != 0) undo_growth(fd, size);
    }
    unlock_word(lock_of(fd));
    wake_writeback();
    return result;
}

/* Drops the page if the disk is behind and storage has the page, and otherwise keeps it. `size` is the file's present length. */
static int write_page(int fd, uint32_t block, const char *page, size_t length, off_t size)
{
    struct change c;
    struct page_state state;
    struct space_wait wait = { 0 };
    int may_drop;
    c.block = block, c.sum = sum_of(page), c.page = page, c.length = length;
    if (end_of(&c) > size && !(may_grow(fd, end_of(&c)) && await_reserve(fd, end_of(&c)))) return -1;
    find_details(fd, page, &c.details);
    map_look(fd_files[fd].id, block, 1, &state, NO_USE);
    if (c.sum == SUM_ZEROS && fd_files[fd].is_main_fork) c.details.pinned = c.details.only = 0;
    if (c.sum == SUM_ZEROS && skips_zeros(fd, end_of(&c), &state) && drop_page(fd, &c, size) == 0) return 0;

    may_drop = !c.details.pinned && c.sum != SUM_ZEROS;
    if (may_drop && !disk_takes(&state) && storage_has(fd, c.details.lsn) && drop_page(fd, &c, size) == 0) return 0;
    if (end_of(&c) > size && !await_disk(fd, end_of(&c))) return -1;
    if (!state.dirty && !is_small(fd, size)) await_writeback();
    while (keep_page(fd, &c, &state) != 0)
    {
        int error = errno;
        if (may_drop && storage_has(fd, c.details.lsn) && drop_page(fd, &c, size) == 0) return 0;
        errno = error;
        if (!await_retry(&wait)) return -1;
    }
    return 0;
}

/* A checksum covers a whole page, so a part is written together with the rest. PostgreSQL does that only to temporary files. */
static int write_part(int fd, const char *bytes, size_t length, off_t off, off_t size)
{
    char *page = read_whole_page(fd, (uint32_t) (off / PAGE));
    off_t start = off / PAGE * PAGE, end = off + (off_t) length > size ? off + (off_t) length : size;
    if (!page) return -1;
    memcpy(page + (off - start), bytes, length);
    return write_page(fd, (uint32_t) (off / PAGE), page, end - start < PAGE ? (size_t) (end - start) : PAGE, size);
}

ssize_t pages_pwritev(int fd, const struct iovec *iov, int n, off_t off)
{
    off_t at = off, size;
    int saved = errno;
    if (off < 0) { errno = EINVAL; return -1; }
    if (grow(fd, off) != 0) return -1;
    for (int i = 0; i < n; i++)
    {
        for (size_t done = 0, part; done < iov[i].iov_len; done += part, at += (off_t) part)
        {
            const char *bytes = (const char *) iov[i].iov_base + done;
            part = PAGE - (size_t) (at % PAGE) < iov[i].iov_len - done ? PAGE - (size_t) (at % PAGE) : iov[i].iov_len - done;
            if ((size = length_of_file(fd)) < 0) continue; /* unlinked: nobody will read it */
            if ((part == PAGE ? write_page(fd, (uint32_t) (at / PAGE), bytes, PAGE, size) : write_part(fd, bytes, part, at, size)) != 0)
                return at > off ? at - off : -1;
        }
    }
    errno = saved;
    return at - off;
}

int pages_ftruncate(int fd, off_t length)
{
    char page[PAGE];
    off_t size = length_of_file(fd), start = length / PAGE * PAGE;
    int result = 0;
    if (length < 0) { errno = EINVAL; return -1; }
    if (length >= size) return grow(fd, length);

    /* A cut within a page truncates to that page's start, and writes the remaining bytes again, so that the page gets a new checksum. */
    if (length > start)
    {
        const char *last = read_whole_page(fd, (uint32_t) (start / PAGE));
        if (!last) return -1;
        memcpy(page, last, PAGE);
    }
    lock_word(lock_of(fd));
    if (length_of_file(fd) >= 0) result = resize_file(fd, fd_files[fd].id, start);
    unlock_word(lock_of(fd));
    return result == 0 && length > start ? write_part(fd, page, (size_t) (length - start), start, start) : result;
}

int pages_fallocate(int fd, int mode, off_t off, off_t length)
{
    if (mode != 0) { errno = EOPNOTSUPP; return -1; }
    if (off < 0 || length <= 0) { errno = EINVAL; return -1; }
    return grow(fd, off + length);
}
