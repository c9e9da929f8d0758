/* Between the files that let the gateway move a session (session*.c; docs/internals/session-moves.md). Nothing here is exported. */
#ifndef PGSHIM_SESSION_H
#define PGSHIM_SESSION_H
#include <stddef.h>
#include <stdint.h>

#include "../base/checks.h"
#include "../base/postgres_abi.h"

#pragma GCC visibility push(hidden)

typedef void (*analyze_hook)(void *parse_state, void *query, void *jumble);
typedef void (*access_hook)(int access, uint32_t catalog, uint32_t object, int part, void *argument);
typedef void (*run_hook)(void *query, int direction, uint64_t count, _Bool once_in_17);
typedef void (*utility_hook)(void *statement, const char *text, _Bool read_only, int context, void *parameters, void *environment,
                             void *destination, void *completion);

/* PostgreSQL's variables and functions, by their own names. */
extern struct session_api
{
    void (**shmem_startup_hook)(void);
    analyze_hook *post_parse_analyze_hook;
    access_hook *object_access_hook;
    void (*ProcessInterrupts)(void);
    run_hook *ExecutorRun_hook, standard_ExecutorRun;
    utility_hook *ProcessUtility_hook, standard_ProcessUtility;
    _Bool (**needs_fmgr_hook)(uint32_t function);
    void (**fmgr_hook)(int event, struct abi_function_info *, uintptr_t *argument);
    void **CurrentMemoryContext, **MessageContext, **ActivePortal, **MyProcPort, *TTSOpsMinimalTuple;
    const char **debug_query_string;
    uint32_t *MyDatabaseId;
    int *MyProcPid, *MyProcNumber, *MaxBackends, *fmgr_nbuiltins;
    uint16_t *replorigin_session_origin; /* since 19, the first member of replorigin_xact_state */
    struct abi_rows **SPI_tuptable;
    struct abi_builtin *fmgr_builtins;
    struct abi_comm_methods **PqCommMethods;

    /* Settings */
    void (*DefineCustomStringVariable)(const char *name, const char *summary, const char *details, char **value, const char *initial,
                                       int context, int flags, void *check, void *assign, const char *(*show)(void));
    void (*DefineCustomBoolVariable)(const char *name, const char *summary, const char *details, _Bool *value, _Bool initial,
                                     int context, int flags, void *check, void *assign, void *show);
    void (*DefineCustomIntVariable)(const char *name, const char *summary, const char *details, int *value, int initial, int min, int max,
                                    int context, int flags, void *check, void *assign, void *show);
    const char *(*GetConfigOptionResetString)(const char *name);
    struct abi_setting *(*find_option)(const char *name, _Bool create, _Bool skip_errors, int level);
    struct abi_setting **(*get_guc_variables)(int *count);
    char *(*ShowGUCOption)(struct abi_setting *, _Bool with_units);
    _Bool (*ConfigOptionIsVisible)(struct abi_setting *);
    const char *(*config_enum_lookup_by_value)(struct abi_setting *, int value);
    int (*set_config_option_ext)(const char *name, const char *value, int context, int source, uint32_t role, int action, _Bool change,
                                 int level, _Bool is_reload);
    int (*pg_parameter_aclcheck)(const char *name, uint32_t role, uint64_t mode);

    /* The session */
    uint32_t (*GetAuthenticatedUserId)(void), (*GetSessionUserId)(void), (*GetOuterUserId)(void);
    _Bool (*InLocalUserIdChange)(void), (*InSecurityRestrictedOperation)(void), (*IsTransactionState)(void);
    void (*GetTempNamespaceState)(uint32_t *schema, uint32_t *toast_schema), (*ResetSequenceCaches)(void);
    int (*get_backup_status)(void);
    uint64_t *XactLastCommitEnd;
    uint32_t (*GetTopTransactionIdIfAny)(void);
    void (*XLogFlush)(uint64_t end);
    _Bool (*CheckRelationOidLockedByMe)(uint32_t relation, int mode, _Bool or_stronger);
    void (*RegisterXactCallback)(void (*callback)(int event, void *argument), void *argument);
    void (*on_proc_exit)(void (*callback)(int code, uintptr_t argument), uintptr_t argument);
    void *(*BackendPidGetProc)(int pid);
    uint32_t (*GetUserId)(void), (*get_role_oid)(const char *name, _Bool missing_ok);
    _Bool (*superuser_arg)(uint32_t role), (*has_privs_of_role)(uint32_t member, uint32_t role);

    /* Statements */
    struct abi_prepared *(*FetchPreparedStatement)(const char *name, _Bool must_exist);
    void (*StorePreparedStatement)(const char *name, struct abi_plan_source *, _Bool from_sql);
    int64_t (*GetCurrentStatementStartTimestamp)(void);
    int (*CreateCommandTag)(void *node);
    const char *(*GetCommandTagName)(int tag);
    struct abi_list *(*pg_parse_query)(const char *text), *(*SPI_plan_get_plan_sources)(void *plan);
    _Bool (*stmt_requires_parse_analysis)(struct abi_raw_statement *);
    void *(*pg_analyze_and_rewrite_fixedparams)(struct abi_raw_statement *, const char *text, const uint32_t *types, int count, void *);
    struct abi_plan_source *(*CreateCachedPlan)(struct abi_raw_statement *, const char *text, int tag);
    void (*CompleteCachedPlan)(struct abi_plan_source *, void *queries, void *context, uint32_t *types, int count, void *setup,
                               void *argument, int options, _Bool fixed_result);
    _Bool (*ActiveSnapshotSet)(void);
    void *(*GetTransactionSnapshot)(void), (*PushActiveSnapshot)(void *snapshot), (*PopActiveSnapshot)(void);
    int (*SPI_connect)(void), (*SPI_finish)(void), (*SPI_keepplan)(void *plan);
    void *(*SPI_prepare)(const char *query, int count, uint32_t *types);
    int (*SPI_execute_plan)(void *plan, void *values, const char *nulls, _Bool read_only, long limit);
    int (*SPI_execute)(const char *query, _Bool read_only, long limit);

    /* Rows */
    char *(*SPI_getvalue)(void *row, void *description, int column);
    uintptr_t (*SPI_getbinval)(void *row, void *description, int column, _Bool *is_null);
    int (*SPI_fnumber)(void *description, const char *name);
    void *(*CreateTemplateTupleDesc)(int columns);
    void (*TupleDescInitEntry)(void *description, int16_t column, const char *name, uint32_t type, int32_t modifier, int dimensions);
    void (*TupleDescInitEntryCollation)(void *description, int16_t column, uint32_t collation);
    void (*TupleDescFinalize)(void *description); /* NULL before 19 */
    struct abi_heap_tuple *(*heap_modify_tuple_by_cols)(struct abi_heap_tuple *, void *description, int count, int *columns,
                                                        uintptr_t *values, _Bool *nulls);
    void (*InitMaterializedSRF)(struct abi_call *, uint32_t flags);
    struct abi_slot *(*MakeSingleTupleTableSlot)(void *description, void *operations);
    void (*ExecDropSingleTupleTableSlot)(struct abi_slot *), (*slot_getsomeattrs_int)(struct abi_slot *, int count);
    _Bool (*tuplestore_gettupleslot)(void *store, _Bool forward, _Bool copy, struct abi_slot *);
    void (*tuplestore_putvalues)(void *store, void *description, uintptr_t *values, _Bool *nulls), (*tuplestore_end)(void *store);

    /* Catalogs */
    void *(*SearchSysCache1)(int cache, uintptr_t key), (*ReleaseSysCache)(void *row);
    uintptr_t (*SysCacheGetAttrNotNull)(int cache, void *row, int16_t column);
    char *(*get_language_name)(uint32_t language, _Bool missing_ok), *(*get_rel_name)(uint32_t relation), *(*text_to_cstring)(void *);
    char *(*get_database_name)(uint32_t database);
    _Bool (*get_typisdefined)(uint32_t type);

    /* Memory, text and errors */
    void (*RequestAddinShmemSpace)(size_t), *(*ShmemInitStruct)(const char *name, size_t size, _Bool *found);
    void *(*palloc)(size_t), (*pfree)(void *), *(*pg_detoast_datum_copy)(void *);
    _Bool (*pg_strong_random)(void *bytes, size_t count);
    void (*initStringInfo)(struct abi_text *), (*appendStringInfoChar)(struct abi_text *, char);
    void (*appendStringInfoString)(struct abi_text *, const char *), (*appendStringInfo)(struct abi_text *, const char *format, ...);
    _Bool (*errstart)(int level, const char *domain);
    int (*errcode)(int code), (*errmsg)(const char *format, ...);
    void (*errfinish)(const char *file, int line, const char *function);
} pg;

/* A member whose offset differs between major versions. */
#define MEMBER(type, source, name) (*(type *) ((char *) (source) + ABI_##name##_AT(pg_major)))

static inline struct abi_value *value_of(struct abi_setting *setting) { return &MEMBER(struct abi_value, setting, VALUE); }

/* session_api.c. The first finds what raise_error, refuse_file_backups and DefineCustomStringVariable need, or ends the server. */
void find_essential_api(void);
int find_session_api(void);
/* The format has at most one %s. */
_Noreturn void raise_error(int level, const char *sqlstate, const char *format, const char *argument);
/* Makes SQL call another C function for a built-in one, which has_builtin() has found, and returns the original. */
abi_function replace_builtin(const char *name, abi_function replacement);
int has_builtin(const char *name);
int is_replaced_builtin(uint32_t function);

/* session.c */
void session_start(void);

/* session_obstacles.c */
extern _Bool allows_moves; /* redoubt.session_moves */
extern _Bool has_run_load; /* the SQL command LOAD */
/* Adds a line x for each obstacle that takes no query to find. */
void add_plain_obstacles(struct abi_text *out);
int can_set_again(const struct abi_setting *);
int is_of_login(int source);
extern const char temporary_query[];

/* session_pool.c */
void start_pooling(void);

/* session_pool_api.c */
extern _Bool is_pooled;

/* session_pool_code.c. Keeps the code that is being compiled from other sessions, if its text may depend on the time. */
void note_compiled_text(void *parse_state);

/* session_pool_modules.c. A function of 0 stands for PL/pgSQL. */
void note_module(uint32_t function, const char *path);

/* session_commits.c */
extern uint64_t last_commit_end;
int start_commits(void);
/* A transaction callback. */
void record_commit_end(int event, void *argument);

/* session_activity.c */
int start_activity(const int *own_id);
/* Around the rows of pg_stat_get_activity, for one process ID or 0 for all. The first returns whether the gateways have sessions. */
int begin_activity(int id, void *description);
void amend_activity(uintptr_t *values, _Bool *nulls);
void add_missing_activity(void *rows);
/* Whether the session's last request has gone to a replica. */
int is_elsewhere(int id);
/* The IDs of the gateways' sessions in a database, and then a 0. */
int *sessions_in(uint32_t database, _Bool *is_complete);

/* session_databases.c */
void start_databases(void);

/* session_backups.c */
void refuse_file_backups(void);

/* session_checks.c */
int check_session_layouts(void);

/* session_text.c */
#define MAX_STATE_BYTES (8 << 20)
void add_line(struct abi_text *out, char kind, const char *first);
void add_field(struct abi_text *out, const char *text);
void add_bytes(struct abi_text *out, const char *bytes, size_t length);
/* Takes the next field off a line, and unescapes it in place; NULL at the end. */
char *next_field(char **line);
/* FNV-1a; begin with 0. */
uint64_t add_to_hash(uint64_t hash, const void *bytes, size_t length);
/* Takes the next decimal number off a text, with whatever precedes it; 0 at the end. */
int next_number(char **text, int64_t *number);

/* session_ids.c */
extern int session_id; /* 0: the session has none */
int check_session_ids(void);
void start_session_ids(void);
/* Gives the backend another session's ID, or raises an error. */
void exchange_id(int id);
int was_signalled(void);
void note_sender(const char *channel, const char *payload);

/* session_signals.c. The numbers are those of SessionSignal.cs. */
enum { NO_SIGNAL, CANCEL_SIGNAL, TERMINATE_SIGNAL, LIST_SESSIONS };
/* Returns the connection to the agent, or -1. */
int send_request(int id, int signal);
/* Returns whether a gateway has that session, or raises an error if the caller may not signal it. */
int signal_at_gateway(int id, int signal);
/* Tells the gateways without waiting: the session may have given up the backend that has got the signal. */
void confirm_termination(int id);

/* session_literals.c */
int start_literals(void);
/* At the end of each analysis. */
int had_sensitive_literal(void *parse_state);
/* Whether transform_null_equals may matter. */
int may_compare_null(const char *text);
int may_depend_on_time(const char *text);

/* session_basis.c. Both need a transaction. */
#define OUTDATED_BASIS "-" /* never holds */
int start_bases(void);
char *take_basis(struct abi_plan_source *);
int basis_holds(char *basis);

/* session_analysis.c. Of a prepared statement; it lives in the memory of that. */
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
/* As the SET clauses of a function: AtEOXact_GUC with the result takes them back, and so does an error. */
int adopt_settings(const char *values);
void end_analysis(void *parse_state);
/* Right after a Parse or a PREPARE, its statement. */
struct abi_plan_source *last_statement(void);
/* The first call must come right after the preparation. */
struct analysis *analysis_of(struct abi_plan_source *);
/* For DISCARD PLANS. */
void outdate_analysis(struct analysis *);
void outdate_analyses(void);
/* Adds the time, the settings and the basis, each with this end. It needs a transaction if the statement is sensitive. */
void describe_analysis(struct abi_text *out, struct analysis *, char end);
/* The settings follow the time. The basis of a statement that is not sensitive is empty. */
struct analysis *restore_analysis(struct abi_plan_source *, char *time, const char *basis);

/* session_statements.c */
void start_statements(void);
void describe_columns(struct abi_text *out, struct abi_plan_source *);
void *read_columns(char *text);
void note_analysis(void *parse_state);
void begin_statements(void);
void add_statement(struct abi_text *out, const char *name, const char *parameters, const char *result);
void end_statements(struct abi_text *out, void *any_kept_plan);
void restore_statement(char *line, _Bool from_sql);

/* session_unlogged.c */
void start_unlogged(void);
uint64_t unlogged_generation(void);
void add_unlogged(struct abi_text *out);
void restore_unlogged(char *line);

/* session_memory.c */
void start_memory(void);
void add_memory_obstacles(struct abi_text *out);
int has_used_dblink(void);
void forget_used_libraries(void);

#pragma GCC visibility pop
#endif
