/*
 * PostgreSQL's relation cache files, pg_internal.init, have no checksum, and each new session believes them. They get one at their end.
 * A file that fails it counts as missing, and PostgreSQL writes it again from the catalogs.
 */
#ifndef PGSHIM_INIT_FILES_H
#define PGSHIM_INIT_FILES_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

int is_init_file(const char *path);

/* For the finished file, before it gets its name. Returns 0, or -1 with errno. */
int seal_init_file(const char *path);

/* A stream of the proven contents, or NULL with errno. */
FILE *open_init_file(const char *path);

#pragma GCC visibility pop

#endif
