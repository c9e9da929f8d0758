/* The table of open files: the kind and the name of each, indexed by descriptor. */
#ifndef PGSHIM_DESCRIPTORS_H
#define PGSHIM_DESCRIPTORS_H
#include "lengths.h"
#include "paths.h"

#pragma GCC visibility push(hidden)

#define MAX_FDS 65536

/* Scratch files are temporary files and relations. Their pages can be in storage too, but have no WAL. */
enum { UNTRACKED, TRACKED_PAGES, TRACKED_LOG, TRACKED_SCRATCH };

extern uint8_t fd_kinds[MAX_FDS];
extern char fd_paths[MAX_FDS][MAX_PATH_LEN]; /* for a WAL file, its first LSN instead */

struct open_file
{
    struct file_id id;
    uint64_t serial;       /* of its entry in the map; a later file of that name has another */
    uint64_t logged_since; /* see logged.c */
    int64_t asked_at;
    int is_main_fork;
    int appends;           /* it was opened with O_APPEND, which would make every pwrite append */
};

extern struct open_file fd_files[MAX_FDS]; /* where has_pages() holds */

static inline int kind_of(int fd) { return (unsigned) fd < MAX_FDS ? fd_kinds[fd] : UNTRACKED; }
static inline int is_log(int fd) { return kind_of(fd) == TRACKED_LOG; }
static inline int is_scratch(int fd) { return kind_of(fd) == TRACKED_SCRATCH; }

/* Whether the page map describes the file. */
static inline int has_pages(int fd) { return kind_of(fd) == TRACKED_PAGES || is_scratch(fd); }

/* The file's length according to the page map; negative after it was unlinked. Call it only if has_pages(fd). */
static inline off_t length_of_file(int fd) { return length_in_map(fd_files[fd].id, fd_files[fd].serial); }

/* The path relative to the data directory if the page map describes such a file; otherwise NULL. */
const char *mapped_name(int dir, const char *path);

/* Both pass on the result of an open or a dup. They close a file that must be tracked but cannot be, and return -1 with errno. */
int track_file(int fd, const char *path);
int track_duplicate(int from, int to);

static inline void untrack_file(int fd)
{
    if ((unsigned) fd < MAX_FDS) fd_kinds[fd] = UNTRACKED;
}

#pragma GCC visibility pop

#endif
