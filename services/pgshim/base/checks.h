/* How every part of pgshim states what it assumes of PostgreSQL (docs/internals/compute.md). Nothing here is exported. */
#ifndef PGSHIM_CHECKS_H
#define PGSHIM_CHECKS_H

#pragma GCC visibility push(hidden)

/* What depends on an assumption. If one of ESSENTIAL fails, the process ends. Any other is logged once, and its caller turns it off. */
enum feature { ESSENTIAL, SESSION_MOVES, POOLING, REPLICA_READS, RECORD_SKIPPING, USAGE_REPORTS, COMMIT_OVERLAP, WAIT_NAMES, CUSTOM_WAL };

/* Known in the callbacks below, and after them. */
extern int pg_major;

/*
 * Each returns whether the assumption holds. In a program that is no PostgreSQL server, a failure has no other effect.
 * check_symbol stores the symbol's address, or NULL, in *pointer. "what" follows "has an unexpected".
 */
int check_symbol(enum feature, void *pointer, const char *name);
int check_that(enum feature, int holds, const char *what);

/* For a symbol that only some major versions have. */
int has_symbol(const char *name);

/* Whether a parameter of the server has this value; call it in a callback. */
int has_setting(const char *name, const char *value);

/* Installs the hooks behind the callbacks below. */
void checks_start(void);

/* Before main(). The server calls back once it has read its configuration, or each time it has made its shared memory. */
void when_configured(void (*callback)(void));
void when_memory_is_made(void (*callback)(void));

/* The postmaster has a client, so those calls must have come. */
void check_callbacks(void);

#pragma GCC visibility pop

#endif
