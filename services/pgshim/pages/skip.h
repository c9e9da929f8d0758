/* Lets a replica skip records (skip.c, marks.c). */
#ifndef PGSHIM_SKIP_H
#define PGSHIM_SKIP_H
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#pragma GCC visibility push(hidden)

/* marks.c: for each page, the end of the last record that was skipped for it. Shared with the agent (SkipMarks.cs). */
struct marks
{
    uint32_t magic, version, major, groups, slots;      /* by the agent; slots of each group, a power of two */
    uint32_t skips, was_wrapped;                        /* by PostgreSQL: its redo is wrapped, and has been */
    uint64_t skipped __attribute__((aligned(64)));      /* records that were skipped for at least one page */
    uint64_t mark[] __attribute__((aligned(64)));
};
extern struct marks *marks;

void marks_map(const char *path);
uint32_t marks_group(uint32_t relation, uint32_t block);
void marks_set(uint32_t relation, uint32_t block, uint64_t lsn);

/* A number that changes when one of these pages of a file gets a new mark. */
uint32_t marks_sum(const char *path, off_t off, size_t length);

/* skip.c: wraps the redo of heap and B-tree records, if this program is a PostgreSQL that it knows. */
void skip_start(void);

#pragma GCC visibility pop

static inline int skip_is_on(void) { return marks && __atomic_load_n(&marks->skips, __ATOMIC_RELAXED); }

#endif
