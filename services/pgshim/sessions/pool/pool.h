/* A backend goes from session to session (docs/internals/pooling.md). Each file uses only those that are declared before it. */
#ifndef PGSHIM_SESSIONS_POOL_H
#define PGSHIM_SESSIONS_POOL_H
#include "../identity/identity.h"
#include "../state/state.h"
#include "../statements/statements.h"

#pragma GCC visibility push(hidden)

/* notes.c */
int begin_statement_notes(void);
void note_last_statement(void);
/* Returns whether some statements are too large to report. */
int report_statements(struct abi_text *out);
void drop_plans(void);
/* After DISCARD PLANS, with all statements bound. */
void outdate_statements(void);
void fill_unnamed(struct span definition);

/* library.c */
extern _Bool is_binding; /* the client has had the notices of that parse */
int begin_library(void);
void unbind_statements(void);
/* Applies one of the handover's sections Z, l, x and m. */
void take_library(char tag, struct span section);
/* Call the first before PostgreSQL lists its table of statements, and the second after it has emptied that table. */
void bind_all_statements(void);
void deallocate_unbound(void);

/* code.c */
void begin_code(void);
/* Keeps the code that is being compiled from other sessions, if its text may depend on the time. */
void note_compiled_text(void *parse_state);
/* Call it when the meaning of a statement's text may change. */
void outdate_code(void);
/* "Newer": the session has logged in after the backend began, and after the last handover with that flag. */
void take_code(int is_other_session, int has_other_settings, int is_newer);
int should_retire(void);

/* meaning.c */
void note_other_settings(void);
void report_meaning(struct abi_text *out);
void take_meaning(struct span digest);
/* Whether the parameters that affect a read's result have the values of the session's last server, with no reload since the handover. */
int has_sessions_meaning(void);

/* settings.c */
int check_settings(void);
void begin_settings(void);
void report_login(struct abi_text *out);
/* Returns an obstacle, or NULL. */
const char *report_settings(struct abi_text *out);
/* Returns whether anything differed. */
int take_settings(struct span defaults, struct span settings);

/* sequences.c */
int start_sequences(void);
/* Returns whether they are too many to report. */
int report_sequences(struct abi_text *out);
void forget_sequences(void);
void take_sequences(struct span values, struct span reservations);

/* clock.c */
void advance_clock(int64_t microseconds);

/* reads.c */
extern _Bool is_reader; /* a pooled backend of a replica, or its parallel worker */
extern _Bool has_replica_transactions;
void start_reads(int can_pool);
void begin_reads(void);

/* backend.c */
void start_pooling(void);

#pragma GCC visibility pop
#endif
