/* Reads of a descriptor for which has_pages() holds. */
#ifndef PGSHIM_READS_H
#define PGSHIM_READS_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

/* Each behaves like the function of libc in its name. */
ssize_t pages_preadv(int fd, const struct iovec *iov, int n, off_t off);
ssize_t pages_read(int fd, void *buf, size_t count);

/*
 * Reads a page of which the caller wants a part, with zeros beyond the file's end. Returns NULL with errno, or a buffer that the caller may
 * change and that lasts until the next call.
 */
char *read_whole_page(int fd, uint32_t block);

/* For POSIX_FADV_WILLNEED. Returns false if the advice is for the kernel, because the first page is local. Preserves errno. */
int prefetch_absent(int fd, off_t off, off_t length);

#pragma GCC visibility pop

#endif
