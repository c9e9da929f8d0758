/*
 * Relation files that a bootstrap has only listed (docs/internals/deferred-files.md). The agent shares the list (DeferredFiles.cs).
 *
 * While its entry is deferred, a file exists and is all holes, whatever the file system has under its name. Every call that could change
 * the file first settles the entry, once and for good. From then on the page map describes it.
 *
 * The list is a struct deferred_header, the entries in ascending order, and a byte for each that is 1 while it is deferred.
 */
#ifndef PGSHIM_DEFERRED_H
#define PGSHIM_DEFERRED_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

#define NOT_LISTED (-1L)

struct deferred_header
{
    uint32_t magic, count;
    char version_folder[24]; /* of a tablespace, such as PG_17_202406281 */
};

/* One file: a fork of a relation that has only one segment. */
struct deferred_entry { uint32_t tablespace, database, relation, fork, blocks; };

/* The entries of one database's folder, from first up to but not including end. */
struct deferred_range { long first, end; };

/* Maps the list. In a program that the server has started, it also creates all deferred files. */
void deferred_start(const char *list);

/* These find the entry of a file, or the entries of a folder, and preserve errno. A relative path starts at dir, as for openat. */
long deferred_file(int dir, const char *path); /* NOT_LISTED also if it is settled */
struct deferred_range deferred_folder(int dir, const char *path);
long entry_in_folder(struct deferred_range folder, const char *name);

int is_deferred(long entry);
void deferred_name(long entry, char *name);
void deferred_stat(long entry, struct stat *st);

/* Creates the file if it is deferred. Returns 0, or -1 with errno; it is still deferred then. */
int settle_file(int dir, const char *path);

/* These replace openat and unlinkat. */
int settle_and_open(int dir, const char *path, int flags, mode_t mode);
int settle_and_unlink(int dir, const char *path, int flags);

#pragma GCC visibility pop

#endif
