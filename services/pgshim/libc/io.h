/* The replacements of read and lseek, for stdio streams. */
#ifndef PGSHIM_IO_H
#define PGSHIM_IO_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

ssize_t shim_read(int fd, void *buf, size_t count);
off_t shim_lseek(int fd, off_t off, int whence);

#pragma GCC visibility pop

#endif
