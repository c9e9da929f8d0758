/*
 * The read path: read the file -> is a page all zeros? -> is it a hole (SEEK_DATA)? -> fetch.c -> store.c.
 *
 * A page that is not zeros costs one 64-bit comparison. Zeros that turn out not to be a hole are read again, because another process may
 * have cached the page in between.
 */
#include "reads.h"

#include "../base/process.h"
#include "../files/locks.h"
#include "chunks.h"
#include "fetch.h"
#include "holes.h"
#include "store.h"
#include "usage.h"

static int is_zero(const char *page)
{
    uint64_t first;
    memcpy(&first, page, sizeof first);
    return first == 0 && memcmp(page, page + 8, PAGE - 8) == 0;
}

/* Repeats the read under the lock if pages were evicted or cached meanwhile, so that no page is half data and half zeros. */
static ssize_t read_local(int fd, const struct iovec *iov, int n, off_t off)
{
    size_t length = cache ? length_of(iov, n) : 0;
    struct stat st;
    uint32_t before, *word;
    ssize_t got;
    int busy = 0;
    if (!cache || off < 0) return sys_preadv(fd, iov, n, off);
    before = change_count(fd, off, length, &busy);
    if (!busy)
    {
        got = sys_preadv(fd, iov, n, off);
        __atomic_thread_fence(__ATOMIC_ACQUIRE);
        if (change_count(fd, off, length, &busy) == before) return got;
    }
    if (!(word = lock_of(fd, &st))) return -1;
    lock_file(word);
    got = sys_preadv(fd, iov, n, off);
    unlock_file(word);
    return got;
}

static ssize_t read_local_page(int fd, char *page, off_t off)
{
    struct iovec iov = { page, PAGE };
    return read_local(fd, &iov, 1, off);
}

static char *page_at(const struct iovec *iov, int n, size_t at, size_t *room)
{
    for (int i = 0; i < n; i++)
    {
        if (at < iov[i].iov_len) { *room = iov[i].iov_len - at; return (char *) iov[i].iov_base + at; }
        at -= iov[i].iov_len;
    }
    *room = 0;
    return NULL;
}

static void copy_out(const struct iovec *iov, int n, size_t at, const char *from, size_t length)
{
    while (length > 0)
    {
        size_t room;
        char *to = page_at(iov, n, at, &room);
        if (!to) return;
        if (room > length) room = length;
        memcpy(to, from, room);
        from += room, at += room, length -= room;
    }
}

/* Reads one page from the file or from storage. Returns 0, 1 if the file ends before it, or -1 with errno. */
static int get_page(int fd, char *page, off_t at, off_t size)
{
    char *pages[1] = { page };
    for (;;)
    {
        uint32_t seen = eviction_count(fd, at, PAGE);
        off_t hole = hole_length(fd, at, size);
        if (hole < 0) return -1;
        if (hole >= PAGE)
        {
            int fetched = fetch_pages(fd_paths[fd], (uint32_t) (at / PAGE), 1, pages);
            if (fetched == READ_AGAIN) continue;
            return fetched < 0 || store_pages(fd, 1, pages, at, PAGE, seen, fetched == 0) ? -1 : 0;
        }
        if (read_local_page(fd, page, at) != PAGE) return 1;
        /* The zeros are the page's contents if it was data, and was not evicted before the read. */
        if (!is_zero(page) || eviction_count(fd, at, PAGE) == seen) return 0;
    }
}

/* For a read that is not whole pages in whole buffers. Each page that it overlaps goes through a separate buffer. */
static int fill_unaligned(int fd, const struct iovec *iov, int n, off_t off, ssize_t got)
{
    char page[PAGE] __attribute__((aligned(4096)));
    struct stat st;
    if (sys_fsize(fd, &st) != 0) return -1;
    for (off_t at = off / PAGE * PAGE; at < off + got && at + PAGE <= st.st_size; at += PAGE)
    {
        off_t from = at > off ? at : off, to = at + PAGE < off + got ? at + PAGE : off + got;
        int end = get_page(fd, page, at, st.st_size);
        if (end < 0) return -1;
        if (end) break;
        copy_out(iov, n, (size_t) (from - off), page + (from - at), (size_t) (to - from));
    }
    return 0;
}

/* Reads pages that were just holes. Those truncated meanwhile stay zeros. Returns 0, or -1 with errno. */
static int read_again(int fd, uint32_t count, char *const *pages, off_t off)
{
    struct iovec iov[MAX_BLOCKS];
    ssize_t got;
    for (uint32_t i = 0; i < count; i++) iov[i] = (struct iovec) { pages[i], PAGE };
    if ((got = read_local(fd, iov, (int) count, off)) < 0) return -1;
    for (size_t i = (size_t) got / PAGE; i < count; i++) memset(pages[i], 0, PAGE);
    return 0;
}

/* Replaces the holes among what was read by pages from storage. 0, or -1 with errno. */
static int fill(int fd, const struct iovec *iov, int n, off_t off, ssize_t got)
{
    char *pages[MAX_BLOCKS];
    size_t size = (size_t) got / PAGE * PAGE;
    struct stat st;
    int whole = off % PAGE == 0 && got % PAGE == 0, saved = errno;
    for (int i = 0; whole && i < n - 1; i++) whole = iov[i].iov_len % PAGE == 0;
    if (!whole) return fill_unaligned(fd, iov, n, off, got);
    st.st_size = -1;
    for (size_t at = 0; at < size;)
    {
        size_t room, window = size - at < MAX_BLOCKS * (size_t) PAGE ? size - at : MAX_BLOCKS * (size_t) PAGE;
        char *page = page_at(iov, n, at, &room);
        off_t hole;
        uint32_t count = 0, seen;
        int fetched;
        if (!is_zero(page)) { at += PAGE; continue; }
        seen = eviction_count(fd, off + (off_t) at, window);
        if (st.st_size < 0 && sys_fsize(fd, &st) != 0) return -1;
        if ((hole = hole_length(fd, off + (off_t) at, st.st_size)) < 0) return -1;
        if (hole < PAGE)
        {
            /* If the page was truncated meanwhile, the first read stands. */
            if (get_page(fd, page, off + (off_t) at, st.st_size) < 0) return -1;
            at += PAGE;
            continue;
        }
        while (count < MAX_BLOCKS && at + count * (size_t) PAGE < size && hole >= (off_t) (count + 1) * PAGE)
        {
            pages[count] = page_at(iov, n, at + count * (size_t) PAGE, &room);
            count++;
        }
        fetched = fetch_pages(fd_paths[fd], (uint32_t) ((off + (off_t) at) / PAGE), count, pages);
        if (fetched == READ_AGAIN)
        {
            if (read_again(fd, count, pages, off + (off_t) at) != 0) return -1;
            continue;
        }
        if (fetched < 0 || store_pages(fd, count, pages, off + (off_t) at, window, seen, fetched == 0)) return -1;
        at += count * (size_t) PAGE;
    }
    errno = saved;
    return 0;
}

ssize_t pages_preadv(int fd, const struct iovec *iov, int n, off_t off)
{
    ssize_t got;
    if ((got = read_local(fd, iov, n, off)) <= 0) return got;
    note_use(fd, off, (size_t) got);
    report_read(fd, off, (size_t) got);
    if (cache) __atomic_add_fetch(&cache->reads, (uint64_t) got / PAGE, __ATOMIC_RELAXED);
    return fill(fd, iov, n, off, got) ? -1 : got;
}

ssize_t pages_read(int fd, void *buf, size_t count)
{
    struct iovec iov = { buf, count };
    off_t start, end;
    ssize_t got;
    if ((start = sys_lseek(fd, 0, SEEK_CUR)) < 0) return -1;
    got = pages_preadv(fd, &iov, 1, start);
    end = got > 0 ? start + got : start;
    /* Looking for holes moves the file position. */
    if (got < 0) { int saved = errno; sys_lseek(fd, start, SEEK_SET); errno = saved; return -1; }
    return sys_lseek(fd, end, SEEK_SET) < 0 ? -1 : got;
}

int prefetch_hole(int fd, off_t off, off_t length)
{
    struct stat st;
    int saved = errno;
    off_t hole = 0, start = off / PAGE * PAGE;
    if (sys_fsize(fd, &st) == 0 && start < st.st_size) hole = hole_length(fd, start, st.st_size);
    /* recovery_prefetch asks for the pages of every record, including those that will be skipped. */
    if (hole >= PAGE && !(replays() && skip_is_on()))
        prefetch_pages(fd_paths[fd], start, start + (length == 0 || length > hole ? hole : length));
    errno = saved;
    return hole >= PAGE;
}
