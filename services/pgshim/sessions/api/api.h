/* The lowest layer of sessions/: PostgreSQL's symbols, the backend's role for the gateway, and the encodings of a session's state. */
#ifndef PGSHIM_SESSIONS_API_H
#define PGSHIM_SESSIONS_API_H
#include <stddef.h>
#include <stdint.h>

#include "../../base/checks.h"
#include "../../base/postgres_abi.h"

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
    void (*AtEOXact_GUC)(_Bool is_commit, int level);
    int (*pg_parameter_aclcheck)(const char *name, uint32_t role, uint64_t mode);

    /* The session */
    uint32_t (*GetAuthenticatedUserId)(void), (*GetSessionUserId)(void), (*GetOuterUserId)(void);
    _Bool (*InLocalUserIdChange)(void), (*InSecurityRestrictedOperation)(void), (*IsTransactionState)(void), (*RecoveryInProgress)(void);
    void (*GetTempNamespaceState)(uint32_t *schema, uint32_t *toast_schema), (*ResetSequenceCaches)(void);
    int (*get_backup_status)(void);
    uint64_t *XactLastCommitEnd;
    uint32_t (*GetTopTransactionIdIfAny)(void);
    void (*XLogFlush)(uint64_t end);
    _Bool (*CheckRelationOidLockedByMe)(uint32_t relation, int mode, _Bool or_stronger);
    void (*RegisterXactCallback)(void (*callback)(int event, void *argument), void *argument);
    int64_t (*GetCurrentTransactionStartTimestamp)(void);
    void (*SetParallelStartTimestamps)(int64_t transaction, int64_t statement);
    void (*RegisterSubXactCallback)(void (*callback)(int event, uint32_t own, uint32_t parent, void *argument), void *argument);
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
    void (*SaveCachedPlan)(struct abi_plan_source *), (*DropCachedPlan)(struct abi_plan_source *);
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
    uintptr_t (*DirectFunctionCall1Coll)(abi_function, uint32_t collation, uintptr_t argument);

    /* Memory, text and errors */
    void (*RequestAddinShmemSpace)(size_t), *(*ShmemInitStruct)(const char *name, size_t size, _Bool *found);
    void *(*palloc)(size_t), (*pfree)(void *), *(*pg_detoast_datum_copy)(void *);
    void *(*MemoryContextAllocZero)(void *context, size_t), (*MemoryContextRegisterResetCallback)(void *context, struct abi_callback *);
    struct abi_context *(*GetMemoryChunkContext)(void *chunk);
    _Bool (*pg_strong_random)(void *bytes, size_t count);
    void (*initStringInfo)(struct abi_text *), (*appendStringInfoChar)(struct abi_text *, char);
    void (*appendStringInfoString)(struct abi_text *, const char *), (*appendStringInfo)(struct abi_text *, const char *format, ...);
    void (*appendBinaryStringInfo)(struct abi_text *, const void *bytes, int length);
    _Bool (*errstart)(int level, const char *domain);
    int (*errcode)(int code), (*errmsg)(const char *format, ...);
    void (*errfinish)(const char *file, int line, const char *function);
} pg;

/* PostgreSQL's variables and functions that only pooling uses, by their own names. */
extern struct pool_api
{
    struct abi_context **TopMemoryContext;
    void **PG_exception_stack, **error_context_stack;
    volatile uint32_t *InterruptHoldoffCount;
    int *XactIsoLevel, *IdleSessionTimeout, *NLocBuffer;
    _Bool *FirstSnapshotSet;
    int64_t *PgReloadTime;
    uint64_t *SPI_processed;

    /* Transactions */
    void (*StartTransactionCommand)(void), (*CommitTransactionCommand)(void), (*AbortCurrentTransaction)(void), (*FlushErrorState)(void);
    _Bool (*IsTransactionOrTransactionBlock)(void), (*IsAbortedTransactionBlockState)(void);
    uint64_t (*GetFlushRecPtr)(uint32_t *timeline);

    /* The connection */
    _Bool (*pq_is_reading_msg)(void);
    long (*pq_buffer_remaining_data)(void);
    void (*pq_startmsgread)(void), (*pq_endmsgread)(void);
    int (*pq_peekbyte)(void), (*pq_getbyte)(void), (*pq_getmessage)(struct abi_text *, int limit);

    /* Settings and roles */
    void (*ReportChangedGUCOptions)(void), (*guc_free)(void *);
    void (*GetUserIdAndSecContext)(uint32_t *role, int *context), (*SetUserIdAndSecContext)(uint32_t role, int context);
    int (*pg_class_aclcheck)(uint32_t relation, uint32_t role, uint64_t mode);
    _Bool (*ConditionalLockRelationOid)(uint32_t relation, int mode);

    /* Statements */
    void (*DropPreparedStatement)(const char *name, _Bool must_exist), (*ResetPlanCache)(void);
    void *(*copyObjectImpl)(const void *node);
    void (*CacheRegisterSyscacheCallback)(int cache, void (*callback)(uintptr_t argument, int cache, uint32_t hash), uintptr_t argument);
    void (*CallSyscacheCallbacks)(int cache, uint32_t hash), (*InvalidateSystemCaches)(void);
    void *(*load_external_function)(const char *path, const char *name, _Bool must_exist, void **handle);
    abi_function pg_sequence_last_value;
    char (*get_rel_relkind)(uint32_t relation), *(*GetMockAuthenticationNonce)(void);

    /* Memory and hash tables */
    size_t (*MemoryContextMemAllocated)(void *context, _Bool with_children);
    uint32_t (*string_hash)(const void *key, size_t size);
    char *(*MemoryContextStrdup)(void *context, const char *);
    void *(*hash_create)(const char *name, long size, const struct abi_table_options *, int flags), (*hash_destroy)(void *table);
    void *(*hash_search)(void *table, const void *key, int action, _Bool *found), *(*hash_seq_search)(struct abi_scan *);
    void (*hash_seq_init)(struct abi_scan *, void *table);
    long (*hash_get_num_entries)(void *table);
} px;

/* Accesses a member whose offset differs between major versions: MEMBER(int, s, NUM_PARAMS) is the int at ABI_NUM_PARAMS_AT in s. */
#define MEMBER(type, source, name) (*(type *) ((char *) (source) + ABI_##name##_AT(pg_major)))

static inline struct abi_value *value_of(struct abi_setting *setting) { return &MEMBER(struct abi_value, setting, VALUE); }

/* Installs a hook, and keeps the previous one in `next`. */
#define CHAIN_HOOK(hook, own, next) ((next) = *(hook), *(hook) = (own))

/* Installs a ProcessUtility_hook, and returns the function that it must call next. */
static inline utility_hook hook_utility(utility_hook own)
{
    utility_hook next = *pg.ProcessUtility_hook ? *pg.ProcessUtility_hook : pg.standard_ProcessUtility;
    *pg.ProcessUtility_hook = own;
    return next;
}

/* Loops over all entries of one of PostgreSQL's hash tables. The outer loop runs once, to declare the scan. Do not leave it early. */
#define FOR_EACH_ENTRY(type, entry, table) \
    for (struct abi_scan scan, *once = (px.hash_seq_init(&scan, table), &scan); once; once = NULL) \
        for (type *entry; (entry = px.hash_seq_search(&scan));)

/* The backend's role for the gateway. identity/ids.c sets session_id, and pool/backend.c sets is_pooled. */
extern int session_id; /* 0: the session has none */
extern _Bool is_pooled;

/* Bytes of a message that are still to be read. */
struct span { char *data; int len; };

/* api.c. find_essential_api finds what raise_error, refuse_file_backups and parameters need, or ends the server. */
void find_essential_api(void);
int find_session_api(void);
/* Like ereport, at level ERROR or higher. The format has at most one %s. */
_Noreturn void raise_error(int level, const char *sqlstate, const char *format, const char *argument);
/* Makes SQL call another C function in place of a built-in one, and returns the original. Check the name with has_builtin() first. */
abi_function replace_builtin(const char *name, abi_function replacement);
int has_builtin(const char *name);
int is_replaced_builtin(uint32_t function);

/* checks.c */
int check_session_layouts(void);

/* text.c */
#define MAX_STATE_BYTES (8 << 20)
void add_line(struct abi_text *out, char kind, const char *first);
void add_field(struct abi_text *out, const char *text);
void add_bytes(struct abi_text *out, const char *bytes, size_t length);
/* Takes the next field off a line, and unescapes it in place; NULL at the end. */
char *next_field(char **line);
/* Adds bytes to an FNV-1a hash. Pass 0 to begin a new one. */
uint64_t add_to_hash(uint64_t hash, const void *bytes, size_t length);
/* Takes the next decimal number off a text, with whatever precedes it; 0 at the end. */
int next_number(char **text, int64_t *number);
int is_one_of(const char *name, const char *const *names);
#define IS(name, ...) is_one_of(name, (const char *const[]) { __VA_ARGS__, NULL })

/* pool_api.c */
int find_pool_api(void);
/* A hash table of PostgreSQL that has this name and was made in this context; NULL if there is none now. */
void *find_table(struct abi_context *parent, const char *name);
/* Begins a transaction of pgshim's own, unless one is open. */
void need_transaction(void);
void end_transaction(void);
/* Runs the work, and returns whether it ended without an error. An error is not reported, and rolls the transaction back. */
int attempt(void (*work)(void));
/* SipHash under a key that lasts as long as the postmaster. */
uint64_t sign(const void *bytes, size_t length);
/* The same under a secret of pg_control, which the primary shares with its replicas. */
uint64_t sign_for_cluster(const void *bytes, size_t length);

/* Begins to read the next message if it has arrived and has this type; returns whether it has. */
int begin_message_of(char type);
/* These work on a StringInfo in TopMemoryContext. It begins as zeros, and must be cleared or set before its first use. */
void clear_text(struct abi_text *);
void set_text(struct abi_text *, const void *bytes, int length);
int has_text(const struct abi_text *, const void *bytes, int length);
/* Appends a string with its zero byte. */
void add_string(struct abi_text *out, const char *string);
void add_section(struct abi_text *out, char tag, const void *bytes, int length);
/* These take something off the front of a span. Each raises an error if the span ends early. */
char *take_bytes(struct span *from, int length);
char *take_string(struct span *from);
void take_value(struct span *from, void *value, int size);
_Noreturn void refuse_malformed(void);

static inline struct span span_of(const struct abi_text *text) { return (struct span) { text->data, text->len }; }

#pragma GCC visibility pop
#endif
