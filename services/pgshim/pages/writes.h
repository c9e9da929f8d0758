/* Writes, extensions and truncations of a descriptor for which has_pages() holds. */
#ifndef PGSHIM_WRITES_H
#define PGSHIM_WRITES_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

/* Each behaves like the function of libc in its name. */
ssize_t pages_pwritev(int fd, const struct iovec *iov, int n, off_t off);
int pages_ftruncate(int fd, off_t length);
int pages_fallocate(int fd, int mode, off_t off, off_t length);

#pragma GCC visibility pop

#endif
