/* libc, and raw system calls, which bypass the functions that pgshim replaces. Include this before any header of libc. */
#ifndef PGSHIM_SYSTEM_H
#define PGSHIM_SYSTEM_H
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#pragma GCC visibility push(hidden)

#define PAGE 8192
#define EXPORT __attribute__((visibility("default")))

static inline int sys_openat(int dir, const char *path, int flags, mode_t mode)
{
    return (int) syscall(SYS_openat, dir, path, flags, mode);
}

static inline int sys_close(int fd) { return (int) syscall(SYS_close, fd); }
static inline ssize_t sys_read(int fd, void *buf, size_t n) { return syscall(SYS_read, fd, buf, n); }
static inline ssize_t sys_write(int fd, const void *buf, size_t n) { return syscall(SYS_write, fd, buf, n); }
static inline ssize_t sys_pread(int fd, void *buf, size_t n, off_t off) { return syscall(SYS_pread64, fd, buf, n, off); }
static inline ssize_t sys_pwrite(int fd, const void *buf, size_t n, off_t off) { return syscall(SYS_pwrite64, fd, buf, n, off); }
static inline ssize_t sys_preadv(int fd, const struct iovec *iov, int n, off_t off) { return syscall(SYS_preadv, fd, iov, n, off, 0); }
static inline ssize_t sys_pwritev(int fd, const struct iovec *iov, int n, off_t off) { return syscall(SYS_pwritev, fd, iov, n, off, 0); }
static inline off_t sys_lseek(int fd, off_t off, int whence) { return syscall(SYS_lseek, fd, off, whence); }
static inline ssize_t sys_send(int fd, const void *buf, size_t n, int flags) { return syscall(SYS_sendto, fd, buf, n, flags, NULL, 0); }

/* glibc 2.33 gave fstat a new version, which older images lack. */
static inline int sys_fstat(int fd, struct stat *st) { return (int) syscall(SYS_fstat, fd, st); }

/*
 * Like fstat, but fills only st_ino and st_size. It avoids asking for the file's times: from Linux 6.13 on, that makes the next write
 * update them, through the journal. struct statx has the inode at byte 32 and the size at byte 40, and 0x300 is STATX_INO | STATX_SIZE.
 */
static inline int sys_fsize(int fd, struct stat *st)
{
    const unsigned inode_and_size = 0x300;
    uint64_t fields[32];
    if (syscall(SYS_statx, fd, "", AT_EMPTY_PATH, inode_and_size, fields) != 0) return sys_fstat(fd, st);
    st->st_ino = fields[4], st->st_size = (off_t) fields[5];
    return 0;
}

static inline int64_t now_us(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (int64_t) t.tv_sec * 1000000 + t.tv_nsec / 1000;
}

static inline int64_t now_ms(void) { return now_us() / 1000; }

static inline size_t length_of(const struct iovec *iov, int n)
{
    size_t length = 0;
    for (int i = 0; i < n; i++) length += iov[i].iov_len;
    return length;
}

/* The finalizer of MurmurHash3. The agent computes the same (SharedHash.cs). */
static inline uint64_t mix(uint64_t h)
{
    h = (h ^ (h >> 33)) * 0xff51afd7ed558ccdULL;
    h = (h ^ (h >> 33)) * 0xc4ceb9fe1a85ec53ULL;
    return h ^ (h >> 33);
}

static inline void die(const char *what, const char *name)
{
    dprintf(2, "pgshim: %s %s: %s\n", what, name, strerror(errno));
    _exit(2);
}

static inline void die_with(int error, const char *what, const char *name)
{
    errno = error;
    die(what, name);
}

/* Parses decimal digits, and returns a pointer to what follows them. Without any digit, the value is 0. */
static inline const char *parse_decimal(const char *p, uint32_t *value)
{
    for (*value = 0; *p >= '0' && *p <= '9'; p++) *value = *value * 10 + (uint32_t) (*p - '0');
    return p;
}

#pragma GCC visibility pop

#endif
