/* See descriptors.h. */
#include "descriptors.h"

#include "../base/environment.h"
#include "../base/process.h"
#include "cache.h"
#include "log_page.h"

uint8_t fd_kinds[MAX_FDS];
char fd_paths[MAX_FDS][MAX_PATH_LEN];
uint64_t fd_inodes[MAX_FDS];

int track_file(int fd, const char *path)
{
    char opened[4096];
    const char *rel;
    uint64_t start = 0;
    int kind = TRACKED_PAGES;
    if (fd < 0 || !is_active) return fd;
    untrack_file(fd);
    path = relative_path(path);
    /* A program that PostgreSQL started may have changed its directory, used openat, or inherited the file from its shell. */
    if (!postmaster_pid && *data_folder && !(path && tracked_path(path)))
        path = path_of(fd, opened, sizeof opened);
    if (!path) return fd;
    rel = tracked_path(path);
    if ((log_page || cache) && !rel && (start = log_file_start(path)) != 0) rel = path, kind = TRACKED_LOG;
    if (cache && !rel && (is_scratch_path(path) || is_spill_path(path))) rel = path, kind = TRACKED_SCRATCH;
    if (!rel) return fd;
    if (fd >= MAX_FDS || (!start && strlen(rel) >= MAX_PATH_LEN))
    {
        sys_close(fd);
        dprintf(2, "pgshim: cannot follow %s: %s\n", rel, fd >= MAX_FDS ? "file descriptor too high" : "name too long");
        errno = fd >= MAX_FDS ? EMFILE : ENAMETOOLONG;
        return -1;
    }
    if (start) memcpy(fd_paths[fd], &start, sizeof start);
    else strcpy(fd_paths[fd], rel);
    if (cache && !start)
    {
        struct stat st;
        if (sys_fstat(fd, &st) != 0) { sys_close(fd); return -1; }
        fd_inodes[fd] = st.st_ino;
    }
    fd_kinds[fd] = (uint8_t) kind;
    return fd;
}

int track_duplicate(int from, int to)
{
    if (to < 0 || !is_active || to == from) return to;
    untrack_file(to);
    if (!is_log(from)) return has_pages(from) ? track_file(to, fd_paths[from]) : to;
    if (to >= MAX_FDS) { sys_close(to); errno = EMFILE; return -1; }
    memcpy(fd_paths[to], fd_paths[from], sizeof (uint64_t));
    fd_kinds[to] = TRACKED_LOG;
    return to;
}
