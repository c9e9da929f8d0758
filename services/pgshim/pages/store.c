/*
 * A fetched page is written only where the file still has a hole, and under the file's lock. So an older page never replaces a newer one,
 * and never lands beyond a truncation.
 *
 * A page is not written if its chunk had an eviction since the request, because it may have been changed and evicted meanwhile. Nor is it
 * if replay has skipped one of its records since then (skip.c).
 */
#include "store.h"

#include "../files/locks.h"
#include "../files/log_page.h"
#include "chunks.h"
#include "fetch.h"
#include "holes.h"

/* Returns a descriptor that can write the file. PostgreSQL opens SLRU files read-only. */
static int writable(int fd)
{
    char name[32];
    int flags = fcntl(fd, F_GETFL);
    if (flags < 0 || (flags & O_ACCMODE) != O_RDONLY) return fd;
    snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
    return sys_openat(AT_FDCWD, name, O_RDWR | O_CLOEXEC, 0);
}

/* Counts a page that could not be cached. Every read of it fetches it again. */
static void not_kept(int fd)
{
    static int is_logged;
    if (log_page) __atomic_add_fetch(&log_page->not_kept, 1, __ATOMIC_RELAXED);
    if (!is_logged) dprintf(2, "pgshim: a page of %s from storage cannot be cached: %s\n", fd_paths[fd], strerror(errno));
    is_logged = 1;
}

/* The caller holds the lock. A full disk does not fail the read: the page stays a hole. */
static int store_page(int fd, int to, char *page, off_t off, off_t size)
{
    off_t hole;
    ssize_t done = 0;
    if (off + PAGE > size) return 0;
    if ((hole = hole_length(fd, off, size)) < 0) return -1;
    if (hole < PAGE) return sys_pread(fd, page, PAGE, off) == PAGE ? 0 : -1;
    while (to >= 0 && done < PAGE)
    {
        ssize_t r = sys_pwrite(to, page + done, (size_t) (PAGE - done), off + done);
        if (r < 0 && errno == EINTR) continue;
        if (r <= 0) break;
        done += r;
    }
    if (done == PAGE) return 0;
    not_kept(fd);
    return done == 0 ? 0 : (int) syscall(SYS_fallocate, to, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, off, (off_t) PAGE);
}

int store_pages(int fd, uint32_t count, char *const *pages, off_t off, size_t window, uint32_t seen, int wanted)
{
    struct stat st;
    uint32_t *word = lock_of(fd, &st);
    int result = 0, to, keep = (wanted && take_room((size_t) count * PAGE)) || is_small(fd, st.st_size);
    if (!word) return -1;
    to = keep ? writable(fd) : -1;
    lock_file(word);
    note_write_range(word, st.st_ino, off, (size_t) count * PAGE);
    note_use(fd, off, (size_t) count * PAGE);
    if (sys_fsize(fd, &st) != 0) result = -1;
    else if (!keep || eviction_count(fd, off, window) != seen)
    {
        for (uint32_t i = 0; i < count && result == 0; i++)
        {
            off_t at = off + (off_t) i * PAGE, hole = at + PAGE > st.st_size ? PAGE : hole_length(fd, at, st.st_size);
            if (hole < 0 || (hole < PAGE && sys_pread(fd, pages[i], PAGE, at) != PAGE)) result = -1;
        }
    }
    else
    {
        off_t length = (off_t) count * PAGE;
        ssize_t written = 0;
        count_placing(fd, off, (size_t) length, PLACING_BEGINS);
        /* The whole run in one call when it is still one hole; page by page otherwise. */
        if (count > 1 && to >= 0 && off + length <= st.st_size && hole_length(fd, off, st.st_size) >= length)
        {
            struct iovec iov[MAX_BLOCKS];
            for (uint32_t i = 0; i < count; i++) iov[i] = (struct iovec) { pages[i], PAGE };
            written = sys_pwritev(to, iov, (int) count, off);
        }
        if (written != length)
        {
            if (written > 0 && written % PAGE != 0)
                syscall(SYS_fallocate, to, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, off + written / PAGE * PAGE, (off_t) PAGE);
            for (uint32_t i = 0; i < count && result == 0; i++) result = store_page(fd, to, pages[i], off + (off_t) i * PAGE, st.st_size);
        }
        count_placing(fd, off, (size_t) length, PLACING_ENDS);
    }
    unlock_file(word);
    if (to >= 0 && to != fd) sys_close(to);
    if (result != 0) errno = EIO;
    return result;
}
