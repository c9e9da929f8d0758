/*
 * A tablespace is a folder of the data directory, whatever its LOCATION. Its files are a cache like all others, and are discarded with
 * them. A primary and a replica on one machine would otherwise share the folder.
 */
#include "../base/environment.h"
#include "../base/process.h"
#include "../files/deferred.h"
#include "../files/paths.h"

static int is_tablespace(const char *path)
{
    const char *end = is_active && !strncmp(path, "pg_tblspc/", 10) ? skip_digits(path + 10) : NULL;
    return end && *end == 0;
}

/* Prints the name of a tablespace's version folder, such as PG_17_202406281. Returns whether it could. */
static int name_version_folder(char *out, size_t capacity)
{
    struct abi_control_file control;
    char major[8] = "";
    int version = sys_openat(AT_FDCWD, "PG_VERSION", O_RDONLY | O_CLOEXEC, 0);
    int read = version >= 0 && sys_read(version, major, sizeof major - 1) > 0 && read_control_file(&control);
    if (version >= 0) sys_close(version);
    if (!read) { errno = EIO; return 0; }
    major[strspn(major, "0123456789")] = 0;
    return (size_t) snprintf(out, capacity, "PG_%s_%u", major, control.catalog_version_no) < capacity;
}

static int make_folder(const char *path) { return syscall(SYS_mkdirat, AT_FDCWD, path, 0700) == 0 || errno == EEXIST; }

EXPORT int symlink(const char *place, const char *link)
{
    char version[32], path[4096];
    if (!is_tablespace(link)) return (int) syscall(SYS_symlinkat, place, AT_FDCWD, link);
    if (!name_version_folder(version, sizeof version) || !make_folder(link)) return -1;
    snprintf(path, sizeof path, "%s/%s", link, version);
    if (!make_folder(path)) return -1;
    if ((size_t) snprintf(path, sizeof path, "%s/%s", place, version) < sizeof path) syscall(SYS_unlinkat, AT_FDCWD, path, AT_REMOVEDIR);
    return 0;
}

/* A server that replays CREATE TABLESPACE may lack the LOCATION. If it was bootstrapped later, it already has the folder. */
static int replayed_elsewhere(const char *path) { return is_active && path[0] == '/' && replays(); }

EXPORT int chmod(const char *path, mode_t mode)
{
    return syscall(SYS_fchmodat, AT_FDCWD, path, mode) == 0 || replayed_elsewhere(path) ? 0 : -1;
}

EXPORT int mkdir(const char *path, mode_t mode)
{
    return syscall(SYS_mkdirat, AT_FDCWD, path, mode) == 0 || replayed_elsewhere(path) ? 0 : -1;
}

EXPORT int rmdir(const char *path)
{
    return settle_and_unlink(AT_FDCWD, path, AT_REMOVEDIR) == 0 || (errno == ENOTEMPTY && is_tablespace(path) && replays()) ? 0 : -1;
}
