/* What reads and writes both ask about a file of pages. */
#ifndef PGSHIM_HOLES_H
#define PGSHIM_HOLES_H
#include "../files/descriptors.h"

#pragma GCC visibility push(hidden)

#define SMALL_RELATION (1 << 20)

/* The length of the hole at an offset within a file of that size; 0 for data, and -1 on error. It moves the file position. */
static inline off_t hole_length(int fd, off_t off, off_t size)
{
    off_t data = sys_lseek(fd, off, SEEK_DATA);
    if (data < 0) return errno == ENXIO ? (off < size ? size - off : 0) : -1;
    return data - off;
}

/* A relation's maps, SLRUs and short relations. They may always grow and are always cached, because every statement needs them. */
static inline int is_small(int fd, off_t length)
{
    const char *name = strrchr(fd_paths[fd], '/');
    if (is_scratch(fd)) return 0;
    return length <= SMALL_RELATION || (fd_paths[fd][0] == 'p' && strncmp(fd_paths[fd], "pg_tblspc/", 10))
        || !name || strchr(name, '_');
}

#pragma GCC visibility pop

#endif
