/*
 * PostgreSQL's relation cache files (pg_internal.init) and exported snapshots have no checksum, and other sessions believe them. They get
 * one at their end. A file that fails it counts as missing: PostgreSQL writes the cache file again, and refuses to import the snapshot.
 */
#ifndef PGSHIM_SEALED_FILES_H
#define PGSHIM_SEALED_FILES_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

int is_sealed_file(const char *path);

/* For the finished file, before it gets its name. Returns 0, or -1 with errno. */
int seal_file(const char *path);

/* A stream of the verified contents, or NULL with errno. */
FILE *open_sealed_file(const char *path);

#pragma GCC visibility pop

#endif
