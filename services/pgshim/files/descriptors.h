/* The kind and name of each open file. */
#ifndef PGSHIM_DESCRIPTORS_H
#define PGSHIM_DESCRIPTORS_H
#include "paths.h"

#pragma GCC visibility push(hidden)

#define MAX_FDS 65536

/* Scratch files are temporary files and relations. Their pages can be in storage too, but have no WAL. */
enum { UNTRACKED, TRACKED_PAGES, TRACKED_LOG, TRACKED_SCRATCH };

extern uint8_t fd_kinds[MAX_FDS];
extern char fd_paths[MAX_FDS][MAX_PATH_LEN]; /* for a WAL file, its first LSN instead */
extern uint64_t fd_inodes[MAX_FDS];          /* set only with a cache, and not for WAL files */

static inline int kind_of(int fd) { return (unsigned) fd < MAX_FDS ? fd_kinds[fd] : UNTRACKED; }
static inline int is_log(int fd) { return kind_of(fd) == TRACKED_LOG; }
static inline int is_scratch(int fd) { return kind_of(fd) == TRACKED_SCRATCH; }

/* Whether the file's holes are pages in storage. */
static inline int has_pages(int fd) { return kind_of(fd) == TRACKED_PAGES || is_scratch(fd); }

/* Both pass on the result of an open or a dup. They close a file that must be tracked but cannot be, and return -1 with errno. */
int track_file(int fd, const char *path);
int track_duplicate(int from, int to);

static inline void untrack_file(int fd)
{
    if ((unsigned) fd < MAX_FDS) fd_kinds[fd] = UNTRACKED;
}

#pragma GCC visibility pop

#endif
