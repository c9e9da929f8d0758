/* libc's calls that open, duplicate and close descriptors. They keep the table of descriptors.h current. */
#include "../base/system.h"

#include <limits.h>
#include <stdarg.h>

#include "../base/environment.h"
#include "../files/deferred.h"
#include "../files/descriptors.h"
#include "../sessions/clients.h"
#include "../wal/log_reads.h"
#include "../wal/new_files.h"
#include "outbound.h"

#define MODE_OF(flags) mode_t mode = 0; \
    if ((flags) & (O_CREAT | __O_TMPFILE)) { va_list args; va_start(args, flags); mode = (mode_t) va_arg(args, int); va_end(args); }
#ifndef __O_TMPFILE
#define __O_TMPFILE 020000000
#endif

/* Keeps the page map true when an open empties a file of pages, and brings back one that was deleted from outside. */
static int open_pages(int dir, const char *path, int flags, mode_t mode)
{
    const char *rel = mapped_name(dir, path);
    int fd;
    if (!rel) return settle_and_open(dir, path, flags, mode);
    /* A write-only file is opened for reading too, because a write of a part of a page must read the rest. */
    if ((flags & O_ACCMODE) == O_WRONLY) flags = (flags & ~O_ACCMODE) | O_RDWR;
    if (flags & O_CREAT) recreate_if_mapped(rel);
    fd = settle_and_open(dir, path, flags, mode);
    if (fd < 0 && errno == ENOENT && recreate_if_mapped(rel)) fd = sys_openat(dir, path, flags, mode);
    if (fd >= 0 && (flags & O_TRUNC)) forget_file(rel);
    return fd;
}

static int open_file(const char *path, int flags, mode_t mode)
{
    char resolved[PATH_MAX];
    path = resolve_path(path, resolved);
    if ((flags & O_TRUNC) && outbound_refuses_overwrite(path)) return -1;
    if (flags & O_EXCL) new_files_note(path);
    int fd = open_pages(AT_FDCWD, path, flags, mode);
    if (fd < 0 && errno == ENOENT && is_active) fd = open_earlier_log(path, flags, mode);
    return track_file(fd, path);
}

EXPORT int open(const char *path, int flags, ...) { MODE_OF(flags) return open_file(path, flags, mode); }
EXPORT int open64(const char *path, int flags, ...) { MODE_OF(flags) return open_file(path, flags, mode); }
EXPORT int __open_2(const char *path, int flags) { return open_file(path, flags, 0); }
EXPORT int __open64_2(const char *path, int flags) { return open_file(path, flags, 0); }

/* A path relative to another folder is passed on as empty. PostgreSQL uses none, and for other programs track_file finds the real path. */
static int open_at(int dir, const char *path, int flags, mode_t mode)
{
    int fd = open_pages(dir, path, flags, mode);
    return track_file(fd, dir == AT_FDCWD || path[0] == '/' ? path : "");
}

EXPORT int openat(int dir, const char *path, int flags, ...) { MODE_OF(flags) return open_at(dir, path, flags, mode); }
EXPORT int openat64(int dir, const char *path, int flags, ...) { MODE_OF(flags) return open_at(dir, path, flags, mode); }
EXPORT int __openat_2(int dir, const char *path, int flags) { return open_at(dir, path, flags, 0); }
EXPORT int __openat64_2(int dir, const char *path, int flags) { return open_at(dir, path, flags, 0); }
EXPORT int creat(const char *path, mode_t mode) { return open_at(AT_FDCWD, path, O_CREAT | O_WRONLY | O_TRUNC, mode); }
EXPORT int creat64(const char *path, mode_t mode) { return open_at(AT_FDCWD, path, O_CREAT | O_WRONLY | O_TRUNC, mode); }

EXPORT int dup(int fd) { return track_duplicate(fd, (int) syscall(SYS_dup, fd)); }
EXPORT int dup3(int from, int to, int flags) { return track_duplicate(from, (int) syscall(SYS_dup3, from, to, flags)); }

EXPORT int dup2(int from, int to)
{
    if (from == to) return fcntl(from, F_GETFD) < 0 ? -1 : to;
    return track_duplicate(from, (int) syscall(SYS_dup3, from, to, 0));
}

EXPORT int close(int fd)
{
    untrack_file(fd);
    if (fd == client_fd) client_fd = -1;
    return sys_close(fd);
}
