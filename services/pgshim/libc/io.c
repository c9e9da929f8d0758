/* libc's reads, writes and syncs. Each goes to pages/, to wal/ or to the kernel, by the kind of its file. */
#include "io.h"

#include <stdlib.h>

#include "../base/dlsym.h"
#include "../base/environment.h"
#include "../files/deferred.h"
#include "../files/descriptors.h"
#include "../pages/reads.h"
#include "../pages/writes.h"
#include "../wal/flush.h"
#include "../wal/kept_files.h"
#include "../wal/log_reads.h"

/* ---- reads ---- */

static ssize_t shim_preadv(int fd, const struct iovec *iov, int n, off_t off)
{
    return has_pages(fd) ? pages_preadv(fd, iov, n, off) : sys_preadv(fd, iov, n, off);
}

static ssize_t shim_pread(int fd, void *buf, size_t count, off_t off)
{
    struct iovec iov = { buf, count };
    if (is_log(fd)) return log_read(fd, buf, count, off, 1);
    return has_pages(fd) ? pages_preadv(fd, &iov, 1, off) : sys_pread(fd, buf, count, off);
}

ssize_t shim_read(int fd, void *buf, size_t count)
{
    off_t off;
    ssize_t got;
    if (!is_log(fd)) return has_pages(fd) ? pages_read(fd, buf, count) : sys_read(fd, buf, count);
    if ((off = sys_lseek(fd, 0, SEEK_CUR)) < 0) return -1;
    got = log_read(fd, buf, count, off, 0);
    return got > 0 && sys_lseek(fd, off + got, SEEK_SET) < 0 ? -1 : got;
}

/* Returns the count, or aborts if it exceeds the buffer's size, as glibc's functions for _FORTIFY_SOURCE do. */
static size_t within(size_t count, size_t size)
{
    if (count > size) abort();
    return count;
}

EXPORT ssize_t read(int fd, void *buf, size_t count) { return shim_read(fd, buf, count); }
EXPORT ssize_t __read_chk(int fd, void *buf, size_t n, size_t size) { return shim_read(fd, buf, within(n, size)); }
EXPORT ssize_t pread(int fd, void *buf, size_t count, off_t off) { return shim_pread(fd, buf, count, off); }
EXPORT ssize_t pread64(int fd, void *buf, size_t count, off64_t off) { return shim_pread(fd, buf, count, off); }
EXPORT ssize_t __pread_chk(int fd, void *buf, size_t n, off_t off, size_t size) { return shim_pread(fd, buf, within(n, size), off); }
EXPORT ssize_t __pread64_chk(int fd, void *buf, size_t n, off64_t off, size_t size) { return shim_pread(fd, buf, within(n, size), off); }
EXPORT ssize_t preadv(int fd, const struct iovec *iov, int n, off_t off) { return shim_preadv(fd, iov, n, off); }
EXPORT ssize_t preadv64(int fd, const struct iovec *iov, int n, off64_t off) { return shim_preadv(fd, iov, n, off); }

/*
 * PostgreSQL takes a relation's size from SEEK_END. The page map answers that, because a file that was cut from outside would hide rows.
 * SEEK_DATA and SEEK_HOLE report no holes, because a program that skips holes, such as cp, would lose the absent pages.
 */
off_t shim_lseek(int fd, off_t off, int whence)
{
    struct stat st;
    off_t length = whence == SEEK_END && has_pages(fd) ? length_of_file(fd) : -1;
    if (length >= 0) return sys_lseek(fd, length + off, SEEK_SET);
    if (kind_of(fd) == UNTRACKED || (whence != SEEK_DATA && whence != SEEK_HOLE)) return sys_lseek(fd, off, whence);
    if (sys_fstat(fd, &st) != 0) return -1;
    if (off < 0 || off >= st.st_size) { errno = ENXIO; return -1; }
    return sys_lseek(fd, whence == SEEK_DATA ? off : st.st_size, SEEK_SET);
}

EXPORT off_t lseek(int fd, off_t off, int whence) { return shim_lseek(fd, off, whence); }
EXPORT off64_t lseek64(int fd, off64_t off, int whence) { return shim_lseek(fd, off, whence); }

static int shim_posix_fadvise(int fd, off_t off, off_t length, int advice)
{
    if (has_pages(fd) && advice == POSIX_FADV_WILLNEED && prefetch_absent(fd, off, length)) return 0;
    return syscall(SYS_fadvise64, fd, off, length, advice) == 0 ? 0 : errno;
}

EXPORT int posix_fadvise(int fd, off_t off, off_t length, int advice) { return shim_posix_fadvise(fd, off, length, advice); }
EXPORT int posix_fadvise64(int fd, off64_t off, off64_t length, int advice) { return shim_posix_fadvise(fd, off, length, advice); }

/* ---- writes ---- */

static ssize_t shim_pwritev(int fd, const struct iovec *iov, int n, off_t off)
{
    if (is_log(fd)) return log_write(fd, iov, n, off);
    return has_pages(fd) ? pages_pwritev(fd, iov, n, off) : sys_pwritev(fd, iov, n, off);
}

static ssize_t shim_pwrite(int fd, const void *buf, size_t count, off_t off)
{
    struct iovec iov = { (void *) buf, count };
    return kind_of(fd) == UNTRACKED ? sys_pwrite(fd, buf, count, off) : shim_pwritev(fd, &iov, 1, off);
}

static ssize_t shim_write(int fd, const void *buf, size_t count)
{
    off_t off;
    ssize_t done;
    if (kind_of(fd) == UNTRACKED) return sys_write(fd, buf, count);
    if ((off = shim_lseek(fd, 0, has_pages(fd) && fd_files[fd].appends ? SEEK_END : SEEK_CUR)) < 0) return sys_write(fd, buf, count);
    done = shim_pwrite(fd, buf, count, off);
    if (done > 0 && sys_lseek(fd, off + done, SEEK_SET) < 0) return -1;
    return done;
}

EXPORT ssize_t write(int fd, const void *buf, size_t count) { return shim_write(fd, buf, count); }
EXPORT ssize_t pwrite(int fd, const void *buf, size_t count, off_t off) { return shim_pwrite(fd, buf, count, off); }
EXPORT ssize_t pwrite64(int fd, const void *buf, size_t count, off64_t off) { return shim_pwrite(fd, buf, count, off); }
EXPORT ssize_t pwritev(int fd, const struct iovec *iov, int n, off_t off) { return shim_pwritev(fd, iov, n, off); }
EXPORT ssize_t pwritev64(int fd, const struct iovec *iov, int n, off64_t off) { return shim_pwritev(fd, iov, n, off); }

EXPORT ssize_t copy_file_range(int in, off64_t *in_off, int out, off64_t *out_off, size_t length, unsigned flags)
{
    char buffer[8 * PAGE] __attribute__((aligned(4096)));
    ssize_t total = 0;
    if (kind_of(in) == UNTRACKED && !has_pages(out)) return syscall(SYS_copy_file_range, in, in_off, out, out_off, length, flags);
    while (length > 0)
    {
        size_t want = length < sizeof buffer ? length : sizeof buffer;
        ssize_t got = in_off ? shim_pread(in, buffer, want, *in_off) : shim_read(in, buffer, want);
        if (got <= 0) return got < 0 && total == 0 ? -1 : total;
        for (ssize_t at = 0; at < got;)
        {
            ssize_t put = out_off ? shim_pwrite(out, buffer + at, (size_t) (got - at), *out_off)
                : shim_write(out, buffer + at, (size_t) (got - at));
            if (put < 0)
            {
                /* Moves the input's position back over the bytes that were read but not written. */
                if (!in_off) { int saved = errno; sys_lseek(in, at - got, SEEK_CUR); errno = saved; }
                return total > 0 ? total : -1;
            }
            at += put, total += put, length -= (size_t) put;
            if (in_off) *in_off += put;
            if (out_off) *out_off += put;
        }
    }
    return total;
}

/* ---- sizes ---- */

static int shim_ftruncate(int fd, off_t length)
{
    return has_pages(fd) ? pages_ftruncate(fd, length) : (int) syscall(SYS_ftruncate, fd, length);
}

static int shim_truncate(const char *path, off_t length)
{
    int fd, result, saved;
    const char *rel = is_active ? relative_path(path) : NULL;
    if (settle_file(AT_FDCWD, path) != 0) return -1;
    if (!rel || !tracked_path(rel)) return (int) syscall(SYS_truncate, path, length);
    if ((fd = track_file(sys_openat(AT_FDCWD, path, O_RDWR | O_CLOEXEC, 0), path)) < 0) return -1;
    result = shim_ftruncate(fd, length);
    saved = errno;
    close(fd);
    errno = saved;
    return result;
}

static int shim_fallocate(int fd, int mode, off_t off, off_t length)
{
    return has_pages(fd) ? pages_fallocate(fd, mode, off, length) : (int) syscall(SYS_fallocate, fd, mode, off, length);
}

static int shim_posix_fallocate(int fd, off_t off, off_t length)
{
    int saved = errno, result;
    if (!has_pages(fd))
    {
        REAL(posix_fallocate);
        return real ? real(fd, off, length) : ENOSYS;
    }
    result = shim_fallocate(fd, 0, off, length) == 0 ? 0 : errno;
    errno = saved;
    return result;
}

EXPORT int ftruncate(int fd, off_t length) { return shim_ftruncate(fd, length); }
EXPORT int ftruncate64(int fd, off64_t length) { return shim_ftruncate(fd, length); }
EXPORT int truncate(const char *path, off_t length) { return shim_truncate(path, length); }
EXPORT int truncate64(const char *path, off64_t length) { return shim_truncate(path, length); }
EXPORT int fallocate(int fd, int mode, off_t off, off_t length) { return shim_fallocate(fd, mode, off, length); }
EXPORT int fallocate64(int fd, int mode, off64_t off, off64_t length) { return shim_fallocate(fd, mode, off, length); }
EXPORT int posix_fallocate(int fd, off_t off, off_t length) { return shim_posix_fallocate(fd, off, length); }
EXPORT int posix_fallocate64(int fd, off64_t off, off64_t length) { return shim_posix_fallocate(fd, off, length); }

/* ---- syncs: only the WAL must survive, and it survives in storage ---- */

EXPORT int fsync(int fd)
{
    if (is_log(fd)) return log_sync();
    if (!is_active) return (int) syscall(SYS_fsync, fd);
    keep_synced(fd);
    return 0;
}

EXPORT int fdatasync(int fd)
{
    if (is_log(fd)) return log_flush_sync();
    return is_active ? 0 : (int) syscall(SYS_fdatasync, fd);
}

EXPORT int syncfs(int fd) { return is_active ? 0 : (int) syscall(SYS_syncfs, fd); }

EXPORT int sync_file_range(int fd, off64_t off, off64_t length, unsigned flags)
{
    return is_active ? 0 : (int) syscall(SYS_sync_file_range, fd, off, length, flags);
}
