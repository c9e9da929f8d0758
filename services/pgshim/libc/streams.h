/* stdio streams over files of pages. */
#ifndef PGSHIM_STREAMS_H
#define PGSHIM_STREAMS_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

/* In a program that PostgreSQL started: tracks the files that its shell has opened for it, including standard input. */
void track_inherited_files(void);

#pragma GCC visibility pop

#endif
