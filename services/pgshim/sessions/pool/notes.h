/* A note is what pgshim records about one plan source (CachedPlanSource) of a prepared statement. notes.c and library.c share it. */
#ifndef PGSHIM_SESSIONS_NOTES_H
#define PGSHIM_SESSIONS_NOTES_H
#include "pool.h"

#pragma GCC visibility push(hidden)

/* A note lives in its source's memory context. The context's reset callback thus detects DEALLOCATE, Close and DISCARD alike. */
struct note
{
    struct abi_callback callback;
    struct note *older, *newer, **place; /* where the library points to it, or NULL */
    struct abi_plan_source *source;
    struct analysis *analysis;

    /* FRESH: not reported yet. NAMED, UNNAMED: a statement of the present session. UNBOUND: not one of the session's statements now. */
    enum { FRESH, NAMED, UNNAMED, UNBOUND } use;
    int size;          /* 0 for one that is too large to report */
    _Bool was_valid;   /* before drop_plans */
    char *columns;     /* not NULL while they are missing from the source */
    uint64_t bound_at;
    char name[ABI_NAMEDATALEN];
};

extern struct notes
{
    void *table; /* PostgreSQL's, of named statements */
    struct note *newest, *unnamed;
    long count, named_count, reported_bytes;
    _Bool may_lack_columns;
} notes;

struct note *note_of(struct abi_plan_source *);
/* Makes an unbound note with a saved source. It needs a transaction, which may have failed. */
struct note *make_note(struct span definition);
/* Gives sources the columns that a failed transaction could not look up. It needs a transaction that has not failed. */
void complete_columns(void);
void enter_note(struct note *, const char *name, int size);
void unbind_note(struct note *);
void report_removal(const char *name);

#pragma GCC visibility pop
#endif
