/* A session's state besides settings and statements, and the parts of it that keep the session from moving. */
#ifndef PGSHIM_SESSIONS_STATE_H
#define PGSHIM_SESSIONS_STATE_H
#include "../api/api.h"

#pragma GCC visibility push(hidden)

/* modules.c. A function of 0 stands for PL/pgSQL. */
void note_module(uint32_t function, const char *path);
/* Returns whether the modules are too many to report. */
int report_modules(struct abi_text *out);
void take_modules(struct span brought);

/* memory.c */
void start_memory(void);
void add_memory_obstacles(struct abi_text *out);
int has_used_dblink(void);
void forget_used_libraries(void);

/* obstacles.c */
extern _Bool allows_moves; /* redoubt.session_moves */
extern _Bool has_run_load; /* the SQL command LOAD */
/* Adds a line x for each obstacle that takes no query to find. */
void add_plain_obstacles(struct abi_text *out);
int can_set_again(const struct abi_setting *);
int is_of_login(int source);
extern const char temporary_query[];

/* unlogged.c */
void start_unlogged(void);
uint64_t unlogged_generation(void);
void add_unlogged(struct abi_text *out);
void restore_unlogged(char *line);

/* commits.c */
extern uint64_t last_commit_end;
int start_commits(void);
/* A transaction callback. */
void record_commit_end(int event, void *argument);

/* traces.c */
void start_traces(void);

/* backups.c */
void refuse_file_backups(void);

#pragma GCC visibility pop
#endif
