/*
 * The lengths of files. The page map knows a file's length from its creation, and overrules the file system. So a file that was cut or
 * deleted from outside hides no rows: its pages fail their checksums, and are fetched again. Paths are relative to the data directory.
 */
#ifndef PGSHIM_LENGTHS_H
#define PGSHIM_LENGTHS_H
#include "map.h"

#pragma GCC visibility push(hidden)

/* Call it after each open. Returns the serial number of the file's entry, or 0 with errno. */
uint64_t open_in_map(int fd, const char *path);

/* For a file that is created with absent pages, and not opened. Both need only the lock of its entry in the deferred list. */
int enter_file(const char *path, off_t length);
void remove_file(struct file_id id);

/* Returns the file's length; negative if the file with that serial number was unlinked. */
off_t length_in_map(struct file_id id, uint64_t serial);

/* Both need the file's lock. note_length follows a write that has extended the file. resize_file returns 0 or -1; new pages are absent. */
void note_length(struct file_id id, off_t length);
int resize_file(int fd, struct file_id id, off_t length);

/* Removes a file from the map, because a new file has its name now. */
void forget_file(const char *path);

/* Like unlink, but also removes the file from the map. */
int unlink_in_map(const char *path);

/* Makes an empty file if the map has one that the file system lacks. Returns whether it is there then. Preserves errno. */
int recreate_if_mapped(const char *path);

/*
 * Gives a file of the map its name and length back. `found` is its length on the disk, or negative if it is missing. Returns whether the
 * map disagreed. Preserves errno.
 */
int repair_file(const char *path, off_t found);

/* Recreates the files that the map has in this folder and the file system lacks. It scans the whole map. */
void repair_folder(const char *folder);

/* A descriptor that can write the file, which the caller closes if it is not fd. PostgreSQL opens SLRU files read-only. */
int writable(int fd);

#pragma GCC visibility pop

#endif
