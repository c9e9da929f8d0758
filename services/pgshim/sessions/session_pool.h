/* Between the files that let the gateway hand a backend from session to session (session_pool*.c; docs/internals/pooling.md). */
#ifndef PGSHIM_SESSION_POOL_H
#define PGSHIM_SESSION_POOL_H
#include "session.h"

#pragma GCC visibility push(hidden)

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
    _Bool (*IsTransactionOrTransactionBlock)(void), (*IsAbortedTransactionBlockState)(void), (*RecoveryInProgress)(void);
    uint64_t (*GetFlushRecPtr)(uint32_t *timeline);
    int64_t (*GetCurrentTransactionStartTimestamp)(void);
    void (*SetParallelStartTimestamps)(int64_t transaction, int64_t statement);
    void (*RegisterSubXactCallback)(void (*callback)(int event, uint32_t own, uint32_t parent, void *argument), void *argument);

    /* The connection */
    _Bool (*pq_is_reading_msg)(void);
    long (*pq_buffer_remaining_data)(void);
    void (*pq_startmsgread)(void), (*pq_endmsgread)(void);
    int (*pq_peekbyte)(void), (*pq_getbyte)(void), (*pq_getmessage)(struct abi_text *, int limit);

    /* Settings and roles */
    void (*ReportChangedGUCOptions)(void), (*guc_free)(void *), (*AtEOXact_GUC)(_Bool is_commit, int level);
    void (*GetUserIdAndSecContext)(uint32_t *role, int *context), (*SetUserIdAndSecContext)(uint32_t role, int context);
    int (*pg_class_aclcheck)(uint32_t relation, uint32_t role, uint64_t mode);
    _Bool (*ConditionalLockRelationOid)(uint32_t relation, int mode);

    /* Statements */
    void (*SaveCachedPlan)(struct abi_plan_source *), (*DropCachedPlan)(struct abi_plan_source *), (*ResetPlanCache)(void);
    void (*DropPreparedStatement)(const char *name, _Bool must_exist);
    void *(*copyObjectImpl)(const void *node);
    uintptr_t (*DirectFunctionCall1Coll)(abi_function, uint32_t collation, uintptr_t argument);
    void (*CacheRegisterSyscacheCallback)(int cache, void (*callback)(uintptr_t argument, int cache, uint32_t hash), uintptr_t argument);
    void (*CallSyscacheCallbacks)(int cache, uint32_t hash), (*InvalidateSystemCaches)(void);
    void *(*load_external_function)(const char *path, const char *name, _Bool must_exist, void **handle);
    abi_function pg_sequence_last_value;
    char (*get_rel_relkind)(uint32_t relation), *(*GetMockAuthenticationNonce)(void);

    /* Memory and hash tables */
    size_t (*MemoryContextMemAllocated)(void *context, _Bool with_children);
    uint32_t (*string_hash)(const void *key, size_t size);
    void *(*MemoryContextAllocZero)(void *context, size_t), (*MemoryContextRegisterResetCallback)(void *context, struct abi_callback *);
    char *(*MemoryContextStrdup)(void *context, const char *);
    struct abi_context *(*GetMemoryChunkContext)(void *chunk);
    void (*appendBinaryStringInfo)(struct abi_text *, const void *bytes, int length);
    void *(*hash_create)(const char *name, long size, const struct abi_table_options *, int flags), (*hash_destroy)(void *table);
    void *(*hash_search)(void *table, const void *key, int action, _Bool *found), *(*hash_seq_search)(struct abi_scan *);
    void (*hash_seq_init)(struct abi_scan *, void *table);
    long (*hash_get_num_entries)(void *table);
} px;

/* Bytes of a message that are still to be read. */
struct span { char *data; int len; };

/* session_pool_api.c */
int find_pool_api(void);
/* A hash table of PostgreSQL that has this name and was made in this context; NULL if there is none now. */
void *find_table(struct abi_context *parent, const char *name);
/* Begins a transaction of pgshim's own, unless one is open. */
void need_transaction(void);
void end_transaction(void);
/* Returns whether it ended without an error. An error is not reported, and rolls that transaction back. */
int attempt(void (*work)(void));
/* SipHash under a key that lasts as long as the postmaster. */
uint64_t sign(const void *bytes, size_t length);
/* The same under a secret of pg_control, which the primary shares with its replicas. */
uint64_t sign_for_cluster(const void *bytes, size_t length);

/* A text that outlives messages. It begins as zeros, and is cleared before its first use. */
void clear_text(struct abi_text *);
void set_text(struct abi_text *, const void *bytes, int length);
int has_text(const struct abi_text *, const void *bytes, int length);
/* With its zero byte. */
void add_string(struct abi_text *out, const char *string);
void add_section(struct abi_text *out, char tag, const void *bytes, int length);
/* Each raises an error if the bytes end early. */
char *take_bytes(struct span *from, int length);
char *take_string(struct span *from);
_Noreturn void refuse_malformed(void);

static inline struct span span_of(const struct abi_text *text) { return (struct span) { text->data, text->len }; }

/* session_pool_settings.c */
int check_settings(void);
void begin_settings(void);
void report_login(struct abi_text *out);
/* Returns an obstacle, or NULL. */
const char *report_settings(struct abi_text *out);
/* Returns whether anything differed. */
int take_settings(struct span defaults, struct span settings);

/* session_pool_meaning.c */
void note_other_settings(void);
void report_meaning(struct abi_text *out);
void take_meaning(struct span digest);
/* Whether the server's configuration has given the session, since the handover, what it had on its last server. */
int has_sessions_meaning(void);

/* session_pool_statements.c */
int begin_statement_notes(void);
void note_last_statement(void);
/* Returns whether some are too large to report. */
int report_statements(struct abi_text *out);
void drop_plans(void);
/* After DISCARD PLANS, with all statements bound. */
void outdate_statements(void);
void fill_unnamed(struct span definition);

/* session_pool_library.c */
extern _Bool is_binding; /* the client has had the notices of that parse */
int begin_library(void);
void unbind_statements(void);
/* Applies one of the handover's sections Z, L, B, l, x and m. */
void take_library(char tag, struct span section);
/* Before PostgreSQL lists its table of statements, and after it has emptied it. */
void bind_all_statements(void);
void deallocate_unbound(void);

/* session_pool_code.c */
void begin_code(void);
/* What a text means may change now. */
void outdate_code(void);
/* "Newer": the session has logged in after the backend began, and after the last handover that said so. */
void take_code(int is_other_session, int has_other_settings, int is_newer);
int is_worn_out(void);

/* session_pool_modules.c */
/* Returns whether they are too many to report. */
int report_modules(struct abi_text *out);
void take_modules(struct span brought);

/* session_pool_sequences.c */
int start_sequences(void);
/* Returns whether they are too many to report. */
int report_sequences(struct abi_text *out);
void forget_sequences(void);
void take_sequences(struct span values, struct span reservations);

/* session_reads.c */
extern _Bool is_reader; /* a pooled backend of a replica, or its parallel worker */
extern _Bool has_replica_transactions;
void start_reads(int can_pool);
void begin_reads(void);

/* session_clock.c */
void advance_clock(int64_t microseconds);

#pragma GCC visibility pop
#endif
