/* libc's calls that ask about a file by its name. They answer as the page map does, and for a deferred file without creating it. */
#include "../files/deferred.h"
#include "../files/descriptors.h"

static int stat_repaired(int dir, const char *path, struct stat *st, int flags)
{
    const char *rel = path ? mapped_name(dir, path) : NULL;
    int result = (int) syscall(SYS_newfstatat, dir, path, st, flags);
    if (!rel || (result != 0 && errno != ENOENT) || !repair_file(rel, result == 0 ? st->st_size : -1)) return result;
    return (int) syscall(SYS_newfstatat, dir, path, st, flags);
}

/* On x86-64 and AArch64, struct stat and struct stat64 both have the kernel's layout, so one function serves all variants. */
static int stat_at(int dir, const char *path, void *st, int flags)
{
    long entry = deferred_file(dir, path);
    if (entry == NOT_LISTED) return stat_repaired(dir, path, st, flags);
    deferred_stat(entry, st);
    return 0;
}

/* Defines a replacement. It gets its symbol's name by __asm__, because the headers of glibc before 2.33 define some of these inline. */
#define REPLACE(name, parameters, dir, flags) \
    EXPORT int shim_##name parameters __asm__(#name); \
    int shim_##name parameters { return stat_at(dir, path, st, flags); }

REPLACE(stat, (const char *path, void *st), AT_FDCWD, 0)
REPLACE(stat64, (const char *path, void *st), AT_FDCWD, 0)
REPLACE(lstat, (const char *path, void *st), AT_FDCWD, AT_SYMLINK_NOFOLLOW)
REPLACE(lstat64, (const char *path, void *st), AT_FDCWD, AT_SYMLINK_NOFOLLOW)
REPLACE(fstatat, (int dir, const char *path, void *st, int flags), dir, flags)
REPLACE(fstatat64, (int dir, const char *path, void *st, int flags), dir, flags)

/* A program that was built with those older headers calls these instead. */
#define UNUSED __attribute__((unused))
REPLACE(__xstat, (UNUSED int version, const char *path, void *st), AT_FDCWD, 0)
REPLACE(__xstat64, (UNUSED int version, const char *path, void *st), AT_FDCWD, 0)
REPLACE(__lxstat, (UNUSED int version, const char *path, void *st), AT_FDCWD, AT_SYMLINK_NOFOLLOW)
REPLACE(__lxstat64, (UNUSED int version, const char *path, void *st), AT_FDCWD, AT_SYMLINK_NOFOLLOW)
REPLACE(__fxstatat, (UNUSED int version, int dir, const char *path, void *st, int flags), dir, flags)
REPLACE(__fxstatat64, (UNUSED int version, int dir, const char *path, void *st, int flags), dir, flags)

/* GetNewRelFileNumber takes any failure of access to mean that a file number is free, so deferred and deleted files must seem to exist. */
EXPORT int access(const char *path, int mode)
{
    const char *rel = mapped_name(AT_FDCWD, path);
    if (rel) recreate_if_mapped(rel);
    if (deferred_file(AT_FDCWD, path) == NOT_LISTED) return (int) syscall(SYS_faccessat, AT_FDCWD, path, mode);
    if (mode & X_OK) { errno = EACCES; return -1; }
    return 0;
}
