/* Replaces fopen. stdio bypasses the replaced read, so pages and WAL, as in pg_read_binary_file, get a custom stream. */
#include "streams.h"

#include <limits.h>

#include "../base/dlsym.h"
#include "../base/environment.h"
#include "../base/process.h"
#include "../files/deferred.h"
#include "../files/descriptors.h"
#include "../pages/sealed_files.h"
#include "io.h"
#include "outbound.h"

#define INHERITED_FDS 64

static ssize_t stream_read(void *cookie, char *buf, size_t n) { return shim_read((int) (intptr_t) cookie, buf, n); }

static int stream_seek(void *cookie, off64_t *off, int whence)
{
    off_t at = shim_lseek((int) (intptr_t) cookie, *off, whence);
    if (at < 0) return -1;
    *off = at;
    return 0;
}

static int stream_close(void *cookie) { return close((int) (intptr_t) cookie); }

static FILE *stream_of(int fd)
{
    cookie_io_functions_t calls = { stream_read, NULL, stream_seek, stream_close };
    return fopencookie((void *) (intptr_t) fd, "r", calls);
}

static FILE *shim_fopen(const char *name, const char *path, const char *mode)
{
    FILE *(*real)(const char *, const char *);
    char resolved[PATH_MAX];
    path = resolve_path(path, resolved);
    int reads = is_active && mode[0] == 'r' && !strchr(mode, '+');
    const char *rel = is_active ? relative_path(path) : NULL;
    if (rel && mode[0] == 'w' && !strcmp(rel, "promote")) { errno = EPERM; return NULL; }
    if (mode[0] == 'w' && outbound_refuses_overwrite(path)) return NULL;
    if (settle_file(AT_FDCWD, path) != 0) return NULL;
    if (is_active && ends_with(path, "/pg_stat_tmp/redoubt.conf")) path = "/dev/null"; /* keeps away servers that have no pgshim */
    if (reads && is_sealed_file(path)) return open_sealed_file(path);
    if (reads && ((rel && (tracked_path(rel) || is_scratch_path(rel) || log_file_start(rel))) || (!postmaster_pid && *data_folder)))
    {
        int fd = track_file(sys_openat(AT_FDCWD, path, O_RDONLY | (strchr(mode, 'e') ? O_CLOEXEC : 0), 0), path);
        if (fd < 0) return NULL;
        if (kind_of(fd) != UNTRACKED)
        {
            FILE *stream = stream_of(fd);
            if (!stream) close(fd);
            return stream;
        }
        close(fd);
    }
    *(void **) &real = dlsym(RTLD_NEXT, name);
    if (!real) { errno = ENOSYS; return NULL; }
    return real(path, mode);
}

EXPORT FILE *fopen(const char *path, const char *mode) { return shim_fopen("fopen", path, mode); }
EXPORT FILE *fopen64(const char *path, const char *mode) { return shim_fopen("fopen64", path, mode); }

void track_inherited_files(void)
{
    FILE *stream;
    for (int fd = 0; fd < INHERITED_FDS; fd++) track_file(fd, "");
    if (kind_of(0) != UNTRACKED && (stream = stream_of(0))) stdin = stream;
}
