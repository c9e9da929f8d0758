/* Lets each part of pgshim check its assumptions about PostgreSQL (docs/internals/compute.md). */
#ifndef PGSHIM_CHECKS_H
#define PGSHIM_CHECKS_H

#pragma GCC visibility push(hidden)

/* What needs an assumption. An ESSENTIAL failure ends the process. Any other is logged once, and the caller turns its feature off. */
enum feature { ESSENTIAL, SESSION_MOVES, POOLING, REPLICA_READS, RECORD_SKIPPING, USAGE_REPORTS, COMMIT_OVERLAP, WAIT_NAMES, CUSTOM_WAL };

/* PostgreSQL's major version. It is set before the callbacks below run. */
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

/* Register before main(). The first runs when the server has read its configuration, the second each time it has made its shared memory. */
void when_configured(void (*callback)(void));
void when_memory_is_made(void (*callback)(void));

/* Warns if the callbacks have not run although the postmaster has a client. */
void check_callbacks(void);

#pragma GCC visibility pop

#endif
