/* The PostgreSQL process that pgshim runs in: its role, and its pending interrupts. */
#ifndef PGSHIM_PROCESS_H
#define PGSHIM_PROCESS_H
#include "system.h"

#include "postgres_abi.h"

#pragma GCC visibility push(hidden)

#define INTERRUPT_POLL_MS 100 /* how often a waiting process checks for interrupts */

/* PostgreSQL's variables and functions (miscadmin.h, xlogutils.h, xlog.h, xlogrecovery.h). Each is NULL in any other program. */
extern pid_t *postmaster_pid;
extern volatile char *in_recovery;
extern void *volatile *client_port;
extern uint64_t (*log_position)(void), (*replay_position)(uint32_t *), (*replayed_position)(uint32_t *);
extern void (*flush_log)(uint64_t);

void process_start(void);

/* True in the process that replays WAL. */
static inline int replays(void) { return in_recovery && *in_recovery; }

static inline int serves_client(void) { return client_port && *client_port; }

/* Exits if the postmaster is dead. No agent will answer then: it kills PostgreSQL before it restarts, and PostgreSQL dies with it. */
void leave_if_orphaned(void);

/* Whether a wait for this file should end because the session was cancelled or terminated. `since` is the wait's start, by now_ms(). */
int is_interrupted(const char *path, int64_t since);

/* Call it after is_interrupted. It raises PostgreSQL's own error where that is safe, and otherwise returns. */
void obey_interrupt(void);

/* Reads the beginning of global/pg_control. Returns whether that succeeded. */
int read_control_file(struct abi_control_file *control);

#pragma GCC visibility pop

#endif
