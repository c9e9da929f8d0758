/*
 * A hole means that the page is in storage, so PostgreSQL must never make one. A write beyond the end of a file first fills the gap with
 * zeros. fallocate and a growing ftruncate write zeros too.
 *
 * While storage is nearly full, a large relation cannot grow: ENOSPC ends the statement. Commands that free space still work, because
 * TRUNCATE and VACUUM make small files, and DELETE and DROP write to existing pages.
 */
#include "writes.h"

#include "../base/process.h"
#include "../files/locks.h"
#include "../files/log_page.h"
#include "chunks.h"
#include "fetch.h"
#include "holes.h"

#define GROWS_BY (1 << 20)

static char zeros[65536] __attribute__((aligned(4096)));

/* Whether storage or the cache lacks the space for a file of that length. Hold no lock, because eviction needs it. */
static int has_no_room(int fd, off_t length)
{
    if (is_scratch(fd)) return !has_room();
    if (is_small(fd, length) || (!is_storage_full() && has_room())) return 0;
    errno = ENOSPC;
    return 1;
}

/* Zero-fills [from, to) with data, never holes. */
static int write_zeros(int fd, off_t from, off_t to)
{
    while (from < to)
    {
        struct iovec iov[16];
        int n = 0;
        ssize_t r;
        for (off_t left = to - from; left > 0 && n < 16; n++, left -= (off_t) sizeof zeros)
            iov[n] = (struct iovec) { zeros, left < (off_t) sizeof zeros ? (size_t) left : sizeof zeros };
        r = sys_pwritev(fd, iov, n, from);
        if (r < 0 && errno == EINTR) continue;
        if (r <= 0) { if (r == 0) errno = ENOSPC; return -1; }
        from += r;
    }
    return 0;
}

/*
 * Fetches a page before part of it is written or truncated, which PostgreSQL does only to temporary files. A partial last page is never
 * evicted. The file is locked on entry and on return. Returns 0, or -1 with errno.
 */
static int keep_rest(int fd, uint32_t *word, off_t at, struct stat *st)
{
    char page[PAGE] __attribute__((aligned(4096))), *pages[1] = { page };
    off_t start = at / PAGE * PAGE;
    int result = 0;
    while (is_scratch(fd) && at != start && start + PAGE <= st->st_size && hole_length(fd, start, st->st_size) >= PAGE)
    {
        uint32_t seen = eviction_count(fd, start, PAGE);
        unlock_file(word);
        result = fetch_pages(fd_paths[fd], (uint32_t) (start / PAGE), 1, pages);
        lock_file(word);
        if (result || sys_fsize(fd, st) != 0) return -1;
        if (eviction_count(fd, start, PAGE) == seen && hole_length(fd, start, st->st_size) >= PAGE)
            return sys_pwrite(fd, page, PAGE, start) == PAGE ? 0 : -1;
    }
    return 0;
}

/* Extends the file with zeros. It works in steps, so that earlier ones can be evicted and the file can outgrow the disk. */
static int grow(int fd, off_t length)
{
    struct stat st;
    uint32_t *word;
    int result = 0;
    if (!(word = lock_of(fd, &st))) return -1;
    while (result == 0 && st.st_size < length)
    {
        off_t end = length - st.st_size > GROWS_BY ? st.st_size + GROWS_BY : length;
        if (has_no_room(fd, end)) return -1;
        take_room((size_t) (end - st.st_size));
        lock_file(word);
        if ((result = sys_fsize(fd, &st)) == 0 && st.st_size < end)
        {
            note_use(fd, st.st_size, (size_t) (end - st.st_size));
            if ((result = write_zeros(fd, st.st_size, end)) == 0) st.st_size = end;
        }
        unlock_file(word);
    }
    return result;
}

ssize_t pages_pwritev(int fd, const struct iovec *iov, int n, off_t off)
{
    struct stat st;
    uint32_t *word;
    size_t length = length_of(iov, n);
    int64_t deadline = 0;
    uint32_t since = 0;
    if (!(word = lock_of(fd, &st))) return -1;
    if (off - st.st_size > GROWS_BY && grow(fd, off) != 0) return -1;
    if (off >= st.st_size && has_no_room(fd, off + 1)) return -1;
    take_room(length);
    for (;;)
    {
        ssize_t done = -1;
        lock_file(word);
        note_write_range(word, st.st_ino, off, length);
        note_use(fd, off, length);
        if (sys_fsize(fd, &st) == 0 && keep_rest(fd, word, off, &st) == 0 && keep_rest(fd, word, off + (off_t) length, &st) == 0
            && (off <= st.st_size || write_zeros(fd, st.st_size, off) == 0))
            done = sys_pwritev(fd, iov, n, off);
        unlock_file(word);
        if (!cache || (done < 0 ? errno != ENOSPC : (size_t) done == length)) return done;
        /* Pages that are written again may have been evicted. */
        if (!deadline)
        {
            deadline = replays() ? INT64_MAX : now_ms() + ROOM_WAIT_MS;
            since = __atomic_load_n(&cache->measured, __ATOMIC_SEQ_CST);
        }
        if (!wait_for_room(deadline, since) && !replays()) { if (done < 0) errno = ENOSPC; return done; }
    }
}

/* Logical decoding only appends, and a partial last page is never evicted. */
ssize_t append_spill(int fd, const void *buf, size_t count)
{
    if (!has_room()) return -1;
    take_room(count);
    return sys_write(fd, buf, count);
}

/*
 * The truncation is already in the WAL, and the file is locked. Until the agent reads at this LSN, storage still returns the truncated
 * pages, so the agent must not evict the file's pages of zeros.
 */
static void note_truncation(uint64_t inode)
{
    uint64_t *word, seen, at = UINT64_MAX;
    if (!cache) return;
    if (log_position && replay_position) at = replays() ? replay_position(NULL) : log_position();
    word = &cache->cut[mix(inode) & (CUTS - 1)];
    seen = __atomic_load_n(word, __ATOMIC_RELAXED);
    while (seen < at && !__atomic_compare_exchange_n(word, &seen, at, 0, __ATOMIC_RELEASE, __ATOMIC_RELAXED)) { }
}

int pages_ftruncate(int fd, off_t length)
{
    struct stat st;
    uint32_t *word;
    int result = -1;
    if (!(word = lock_of(fd, &st))) return -1;
    lock_file(word);
    if (!is_scratch(fd) && sys_fsize(fd, &st) == 0 && length < st.st_size) note_truncation(st.st_ino);
    if (sys_fsize(fd, &st) == 0 && keep_rest(fd, word, length, &st) == 0)
        result = length > st.st_size ? write_zeros(fd, st.st_size, length) : (int) syscall(SYS_ftruncate, fd, length);
    unlock_file(word);
    return result;
}

int pages_fallocate(int fd, int mode, off_t off, off_t length)
{
    if (mode != 0) { errno = EOPNOTSUPP; return -1; }
    if (off < 0 || length <= 0) { errno = EINVAL; return -1; }
    return grow(fd, off + length);
}
