/* A prepared statement keeps its meaning on another backend (docs/internals/session-moves.md). */
#ifndef PGSHIM_SESSIONS_STATEMENTS_H
#define PGSHIM_SESSIONS_STATEMENTS_H
#include "../api/api.h"

#pragma GCC visibility push(hidden)

/* literals.c */
int start_literals(void);
/* At the end of each analysis. */
int had_sensitive_literal(void *parse_state);
/* Whether transform_null_equals may matter. */
int may_compare_null(const char *text);
int may_depend_on_time(const char *text);

/* basis.c. Both need a transaction. */
#define OUTDATED_BASIS "-" /* never holds */
int start_bases(void);
char *take_basis(struct abi_plan_source *);
int basis_holds(char *basis);

/* analysis.c. The last analysis of a prepared statement. It lives in that statement's memory context. */
struct analysis
{
    struct abi_plan_source *source;
    _Bool is_sensitive;
    _Bool is_deferred; /* the source is invalid only on this backend, so its next analysis stands in for the last */
    int64_t began;     /* the start of its transaction, if a literal may depend on that; else 0 */
    char *settings;    /* the values of the LITERAL_SETTINGS, one string after the other */
    char *basis;       /* NULL until it is described */
    void (*on_change)(struct abi_plan_source *);
};
#define PARSE_SETTINGS 14
#define LITERAL_SETTINGS 10 /* the first of parse_settings: PostgreSQL does not analyze a statement again when they change */
extern struct abi_setting *parse_settings[];
int start_analyses(void);
/* Puts these settings in force, as the SET clauses of a function do. AtEOXact_GUC with the result takes them back, and so does an error. */
int adopt_settings(const char *values);
void end_analysis(void *parse_state);
/* Returns the statement that a Parse or a PREPARE has just made. */
struct abi_plan_source *last_statement(void);
/* The first call must come right after the preparation. */
struct analysis *analysis_of(struct abi_plan_source *);
/* For DISCARD PLANS. */
void outdate_analysis(struct analysis *);
void outdate_analyses(void);
/* Appends the time, the settings and the basis, each followed by `end`. It needs a transaction if the statement is sensitive. */
void describe_analysis(struct abi_text *out, struct analysis *, char end);
/* The settings follow the time. The basis of a statement that is not sensitive is empty. */
struct analysis *restore_analysis(struct abi_plan_source *, char *time, const char *basis);

/* prepared.c */
void start_statements(void);
void describe_columns(struct abi_text *out, struct abi_plan_source *);
void *read_columns(char *text);
void note_analysis(void *parse_state);
void begin_statements(void);
void add_statement(struct abi_text *out, const char *name, const char *parameters);
void end_statements(struct abi_text *out, void *any_kept_plan);
void restore_statement(char *line, _Bool from_sql);

#pragma GCC visibility pop
#endif
