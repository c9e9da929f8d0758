/* Reports which pages are in use, for cache warming. */
#ifndef PGSHIM_USAGE_H
#define PGSHIM_USAGE_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

void map_usage(const char *path);
void report_read(int fd, off_t off, size_t length);

#pragma GCC visibility pop

#endif
