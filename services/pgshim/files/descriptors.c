/* Classifies each file when it is opened, and records it in the table of descriptors. */
#include "descriptors.h"

#include "../base/environment.h"
#include "../base/process.h"
#include "cache.h"
#include "log_page.h"

uint8_t fd_kinds[MAX_FDS];
char fd_paths[MAX_FDS][MAX_PATH_LEN];
struct open_file fd_files[MAX_FDS];

static int kind_of_path(const char *path)
{
    if (!path) return UNTRACKED;
    if (tracked_path(path)) return TRACKED_PAGES;
    if ((log_page || cache) && log_file_start(path)) return TRACKED_LOG;
    return cache && (is_scratch_path(path) || is_spill_path(path)) ? TRACKED_SCRATCH : UNTRACKED;
}

const char *mapped_name(int dir, const char *path)
{
    const char *rel = is_active && (dir == AT_FDCWD || path[0] == '/') ? relative_path(path) : NULL;
    int kind = kind_of_path(rel);
    return kind == TRACKED_PAGES || kind == TRACKED_SCRATCH ? rel : NULL;
}

static int refuse(int fd, const char *path, int error)
{
    sys_close(fd);
    dprintf(2, "pgshim: cannot follow %s: %s\n", path, strerror(error));
    errno = error;
    return -1;
}

int track_file(int fd, const char *path)
{
    char opened[4096];
    uint64_t start;
    int kind;
    if (fd < 0 || !is_active) return fd;
    untrack_file(fd);
    path = relative_path(path);
    /* A program that PostgreSQL started may have changed its directory, used openat, or inherited the file from its shell. */
    if (!postmaster_pid && *data_folder && !(path && tracked_path(path)))
        path = path_of(fd, opened, sizeof opened);
    if ((kind = kind_of_path(path)) == UNTRACKED) return fd;
    if (fd >= MAX_FDS) return refuse(fd, path, EMFILE);
    if (kind == TRACKED_LOG)
    {
        start = log_file_start(path);
        memcpy(fd_paths[fd], &start, sizeof start);
    }
    else
    {
        struct open_file file = { file_id(path), 0, UINT64_MAX, 0, kind == TRACKED_PAGES && is_main_fork_path(path), 0 };
        int flags = fcntl(fd, F_GETFL);
        if (flags & O_APPEND) file.appends = fcntl(fd, F_SETFL, flags & ~O_APPEND) == 0;
        if (strlen(path) >= MAX_PATH_LEN) return refuse(fd, path, ENAMETOOLONG);
        if (!(file.serial = open_in_map(fd, path))) return refuse(fd, path, errno);
        strcpy(fd_paths[fd], path);
        fd_files[fd] = file;
    }
    fd_kinds[fd] = (uint8_t) kind;
    return fd;
}

int track_duplicate(int from, int to)
{
    if (to < 0 || !is_active || to == from) return to;
    untrack_file(to);
    if (kind_of(from) == UNTRACKED) return to;
    if (to >= MAX_FDS) { sys_close(to); errno = EMFILE; return -1; }
    memcpy(fd_paths[to], fd_paths[from], MAX_PATH_LEN);
    fd_files[to] = fd_files[from];
    fd_kinds[to] = fd_kinds[from];
    return to;
}
