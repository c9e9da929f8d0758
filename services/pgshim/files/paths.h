/* Classifies files by their names. Except in the first three functions, a path is relative to the data directory. */
#ifndef PGSHIM_PATHS_H
#define PGSHIM_PATHS_H
#include "../base/system.h"

#pragma GCC visibility push(hidden)

#define MAX_PATH_LEN 120 /* a spill file of logical decoding has the longest, with 118 characters */
#define LOG_FILE_SIZE 16777216

/* The real path, in a buffer of PATH_MAX bytes, if links or dots hide that it is a file of pages or WAL; otherwise the path itself. */
const char *resolve_path(const char *path, char *buffer);

/* Both return a path relative to the data directory, or NULL for a file outside it. */
const char *relative_path(const char *path);
const char *path_of(int fd, char *path, size_t capacity);

/* Returns the path if it names a relation file or an SLRU file; otherwise NULL. */
const char *tracked_path(const char *path);

/* Whether the file is a relation's main fork. The path must be one that tracked_path has accepted. */
int is_main_fork_path(const char *path);

/* A temporary file or relation: base/pgsql_tmp/…, base/5/t3_16400, or the same in a tablespace. */
int is_scratch_path(const char *path);

/* A spill file of logical decoding, which may move to storage as a temporary file does. */
int is_spill_path(const char *path);

/* The LSN of the first byte of a WAL file, or 0 for any other file. No WAL file begins at 0. */
uint64_t log_file_start(const char *path);

/* Parses n upper-case hexadecimal digits; returns whether there are that many. */
int parse_hex(const char *p, int n, uint64_t *value);

/* Returns what follows the leading digits, or NULL if there is no digit. */
static inline const char *skip_digits(const char *p)
{
    if (*p < '0' || *p > '9') return NULL;
    while (*p >= '0' && *p <= '9') p++;
    return p;
}

static inline int ends_with(const char *p, const char *end)
{
    size_t n = strlen(p), m = strlen(end);
    return n >= m && !strcmp(p + n - m, end);
}

#pragma GCC visibility pop

#endif
