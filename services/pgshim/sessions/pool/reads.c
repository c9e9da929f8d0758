/*
 * Reads that the gateway sends to a replica (docs/internals/replica-reads.md). The backend waits until it is fresh enough, and refuses
 * whatever it cannot answer as the primary would. On the primary, it takes over a transaction that a replica has begun.
 *
 * An order precedes each such request, and a verdict each ReadyForQuery of a replica. Both are messages of the type 'z'. An order follows
 * a Flush, as a handover does (backend.c). The other side is Redoubt.Gateway/Sessions/Reads/ReadOrder.cs and Verdict.cs.
 */
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "../../files/log_page.h"
#include "pool.h"

#define TYPE 'z'
#define MAX_WAIT_NS 20000000
#define PAUSE_US 200
#define LOCK_CHECK_MS 20
#define MAX_SKEW_US 10000000
#define WAIT_CLASS 0xFF000000U

/* What a floor is good for; the first three are the values of redoubt.read_consistency. */
enum { GLOBAL, SESSION, EVENTUAL, NO_FLOOR };
enum { READ = 'r', SKIP = 's', PLAIN = 'p' };
enum { ACCEPTED = 'A', BEHIND = 'B', UNSUITABLE = 'U', TOO_RELAXED = 'C' };
enum { NO_STOP, BY_USER, BY_TIMEOUT };

/*
 * The present order and verdict. For READ, `number` is the floor and `second` the primary's time. For SKIP, they are the start of the
 * transaction and the replica's signature of it. With a stop, the first query after stop_after completed commands is cancelled.
 */
static struct { uint64_t number; uint8_t kind, level, stop; uint32_t stop_after; uint64_t second; } __attribute__((packed))
    order = { .level = NO_FLOOR };
static struct { int64_t began; uint8_t outcome, level; uint64_t proof, replayed; } __attribute__((packed))
    verdict = { .outcome = ACCEPTED };

/* PostgreSQL's variables and functions that only this file uses, by their own names. */
static struct
{
    _Bool (**ExecutorCheckPerms_hook)(void *range_table, struct abi_list *permissions, _Bool raises);
    void (*DefineCustomEnumVariable)(const char *name, const char *summary, const char *details, int *value, int initial,
                                     const struct abi_enum_entry *, int context, int flags, void *check, void *assign, void *show);
    _Bool *XactReadOnly;
    int64_t *MyStartTimestamp;
    uint64_t (*GetXLogReplayRecPtr)(uint32_t *timeline), (*GetCurrentReplayRecPtr)(uint32_t *timeline);
    _Bool (*bms_is_member)(int member, const void *set);
    char *(*get_func_name)(uint32_t function);
    uint32_t (*get_func_rettype)(uint32_t function), **my_wait_event_info;
    int (*RegisterTimeout)(int id, void (*handler)(void));
    void (*enable_timeout_every)(int id, int64_t first, int period_ms), (*disable_timeout)(int id, _Bool keep_indicator);
    int64_t (*GetCurrentTimestamp)(void);
} pr;

_Bool is_reader, has_replica_transactions;

static int consistency, lock_timer;
static char *unused_value;
static _Bool is_usable, has_begun, has_greeted, is_guarded, is_after_begin;
static struct abi_comm_methods *plain, methods;
static struct abi_text message;
static access_hook next_access;
static __typeof__(*pr.ExecutorCheckPerms_hook) next_permissions;
static _Bool (*next_needs_hook)(uint32_t function);
static run_hook next_run;
static utility_hook next_utility;
static abi_function original_setting, original_setting_or_null;

/* ---- what a replica refuses ---- */

static void note_outcome(int outcome)
{
    if (verdict.outcome == ACCEPTED) verdict.outcome = (uint8_t) outcome;
}

/* An exception handler may catch the error, but the verdict stays. A parallel worker has no verdict, so it ends. */
static _Noreturn void refuse(int outcome)
{
    note_outcome(outcome);
    raise_error(*pg.MyProcPort ? ABI_ERROR : ABI_FATAL, "RD001", "the statement is left to the primary", NULL);
}

/* Statistics and facts of one server are only STABLE. Most are not parallel safe, and the others begin with pg_ or txid_. */
static int is_portable_builtin(const char *name, char volatility, char parallel)
{
    if (volatility == 'v') return is_after_begin && IS(name, "pg_sleep", "pg_is_in_recovery");
    if (strncmp(name, "pg_", strlen("pg_")) && strncmp(name, "txid_", strlen("txid_")))
        return parallel == 's' && !IS(name, "mxid_age", "version");
    return IS(name, "pg_typeof", "pg_has_role", "pg_column_size", "pg_input_is_valid", "pg_collation_for");
}

/* The statements of SQL and PL/pgSQL are judged one by one. Other code is opaque, so its labels count. */
static int is_portable(uint32_t function)
{
    int cache = ABI_PROCOID(pg_major);
    void *row = pg.SearchSysCache1(cache, function);
    if (!row) return 0;
    uint32_t language = (uint32_t) pg.SysCacheGetAttrNotNull(cache, row, ABI_Anum_pg_proc_prolang);
    char volatility = (char) pg.SysCacheGetAttrNotNull(cache, row, ABI_Anum_pg_proc_provolatile);
    char parallel = (char) pg.SysCacheGetAttrNotNull(cache, row, ABI_Anum_pg_proc_proparallel);
    pg.ReleaseSysCache(row);
    if (function < ABI_FirstNormalObjectId)
        return volatility == 'i' || is_portable_builtin(pr.get_func_name(function), volatility, parallel);
    if (language == ABI_ClanguageId || language == ABI_INTERNALlanguageId)
        return volatility == 'i' || (volatility == 's' && parallel == 's');
    return (language == ABI_SQLlanguageId || !strcmp(pg.get_language_name(language, 0), "plpgsql"))
        && (volatility != 'v' || is_after_begin);
}

/* PostgreSQL reports each function before an expression can call it: also those of operators, and after it has inlined others. */
static void on_access(int access, uint32_t catalog, uint32_t object, int part, void *argument)
{
    if (is_guarded && access == ABI_OAT_FUNCTION_EXECUTE && !is_portable(object)) refuse(UNSUITABLE);
    if (next_access) next_access(access, catalog, object, part, argument);
}

/* Every use of a foreign table calls its wrapper's handler. */
static _Bool before_function(uint32_t function)
{
    if (is_guarded && pr.get_func_rettype(function) == ABI_FDW_HANDLEROID) refuse(UNSUITABLE);
    return next_needs_hook && next_needs_hook(function);
}

/* At the start of every query. A sequence is logged ahead of its value, and VACUUM changes catalogs without a commit. */
static _Bool on_permissions(void *range_table, struct abi_list *permissions, _Bool raises)
{
    if (is_guarded && verdict.outcome != ACCEPTED) refuse(verdict.outcome);
    if (is_guarded && *pg.MyProcPort && order.level > consistency) refuse(TOO_RELAXED);

    /* After a promotion a write would succeed here, and the gateway might repeat it. */
    if (is_guarded && !*pr.XactReadOnly) refuse(UNSUITABLE);
    for (int i = 0; is_guarded && permissions && i < permissions->length; i++)
    {
        const struct abi_permission *use = permissions->elements[i];
        if (use->relid < ABI_FirstNormalObjectId || px.get_rel_relkind(use->relid) == 'S') refuse(UNSUITABLE);

        /* cmin, xmax and cmax: the WAL has no command IDs, and a floor covers no row locks. */
        for (int column = ABI_MaxCommandIdAttributeNumber; column <= ABI_MinCommandIdAttributeNumber; column++)
            if (pr.bms_is_member(column - ABI_FirstLowInvalidHeapAttributeNumber, use->selectedCols)) refuse(UNSUITABLE);
    }
    return !next_permissions || next_permissions(range_table, permissions, raises);
}

/* Refuses current_setting for parameters that describe the server. in_hot_standby is allowed, so that a client can ask where it reads. */
static void check_setting(struct abi_call *call)
{
    if (!is_guarded) return;
    struct abi_setting *s = pg.find_option(pg.text_to_cstring((void *) call->args[0].value), 0, 1, ABI_ERROR);
    if (!s || IS(s->name, "in_hot_standby")) return;
    if (s->context < ABI_PGC_SUSET || IS(s->name, "transaction_read_only", "allow_in_place_tablespaces")) refuse(UNSUITABLE);
}

static uintptr_t replaced_setting(struct abi_call *call) { return check_setting(call), original_setting(call); }

static uintptr_t replaced_setting_or_null(struct abi_call *call) { return check_setting(call), original_setting_or_null(call); }

/* The error that a handler has caught may be one that only a replica raises. */
static void after_subtransaction(int event, uint32_t own, uint32_t parent, void *argument)
{
    (void)own, (void)parent, (void)argument;
    if (event != ABI_SUBXACT_EVENT_ABORT_SUB) return;
    if (!*pg.MyProcPort) refuse(UNSUITABLE);
    note_outcome(UNSUITABLE);
}

/* The primary could not continue a cursor. A transaction under one snapshot ends with its request, and its cursors do too. */
static int is_portable_command(const char *tag, void *statement)
{
    if (IS(tag, "BEGIN", "START TRANSACTION", "COMMIT", "ROLLBACK", "SAVEPOINT", "RELEASE", "SET", "RESET", "EXECUTE", "DEALLOCATE",
           "DEALLOCATE ALL", "DISCARD ALL")) return 1;
    if (*px.XactIsoLevel <= ABI_XACT_READ_COMMITTED) return 0;
    if (!strcmp(tag, "DECLARE CURSOR")) return !(MEMBER(struct abi_declare *, statement, UTILITY_STMT)->options & ABI_CURSOR_OPT_HOLD);
    return IS(tag, "FETCH", "MOVE", "CLOSE CURSOR");
}

/* ---- locks ---- */

/*
 * Only the replay holds a lock that a read waits for, and the primary may have released it long ago. This runs in a signal handler. A
 * worker ends, because its cancellation would pass for statement_timeout. A handover and a report cannot be interrupted at all.
 */
static void leave_lock_wait(void)
{
    if ((**pr.my_wait_event_info & WAIT_CLASS) != ABI_PG_WAIT_LOCK) return;
    struct abi_port *port = *pg.MyProcPort;
    note_outcome(BEHIND);
    if (port && *px.InterruptHoldoffCount) shutdown(port->sock, SHUT_RDWR);
    kill(getpid(), port && !*px.InterruptHoldoffCount ? SIGINT : SIGTERM);
}

/* Starts a periodic timer for leave_lock_wait. lock_timeout cannot serve, because that belongs to the session. */
static void watch_locks(void)
{
    if (!lock_timer) lock_timer = pr.RegisterTimeout(ABI_USER_TIMEOUT, leave_lock_wait);
    pr.enable_timeout_every(lock_timer, pr.GetCurrentTimestamp() + LOCK_CHECK_MS * 1000, LOCK_CHECK_MS);
}

/* ---- a transaction that the primary takes over ---- */

static uint64_t proof_of(int64_t began)
{
    int64_t facts[] = { *pg.MyDatabaseId, pg.GetAuthenticatedUserId(), began };
    return sign_for_cluster(facts, sizeof facts);
}

/* A direct client can send an order too. It gets only a time at which it has begun a transaction, or could have on this backend. */
static int take_time(void)
{
    int64_t began = (int64_t) order.number;
    int is_possible = began >= *pr.MyStartTimestamp && began <= pg.GetCurrentTransactionStartTimestamp();
    if (!is_possible && order.second != proof_of(began)) return 0;
    if (*pr.XactReadOnly) pg.SetParallelStartTimestamps(began, pg.GetCurrentStatementStartTimestamp());
    return 1;
}

static void run_utility(void *statement, const char *text, _Bool read_only, int context, void *values, void *environment,
                        void *destination, void *completion)
{
    const char *tag = is_guarded || order.kind ? pg.GetCommandTagName(pg.CreateCommandTag(statement)) : "";
    if (is_guarded && (context != ABI_PROCESS_UTILITY_TOPLEVEL || !is_portable_command(tag, statement))) refuse(UNSUITABLE);
    next_utility(statement, text, read_only, context, values, environment, destination, completion);
    if (!IS(tag, "BEGIN", "START TRANSACTION")) return;
    if (is_reader) is_after_begin = 1;
    else if (order.kind == SKIP && !take_time())
        raise_error(ABI_ERROR, "40001", "the transaction cannot move from its replica to the primary; repeat it", NULL);
}

/* With SKIP the client has the rows already. The query has taken its locks, and leaves nothing else. pgshim's own have no text. */
static void run(void *query, int direction, uint64_t count, _Bool once)
{
    if (order.stop && !order.stop_after && *pg.debug_query_string)
    {
        const char *cause = order.stop == BY_USER ? "user request" : "statement timeout";
        order.stop = NO_STOP;
        next_run(query, ABI_NoMovementScanDirection, count, once); /* describes the rows */
        raise_error(ABI_ERROR, "57014", "canceling statement due to %s", cause);
    }
    int receiver = order.kind == SKIP ? ((struct abi_running_query *) query)->dest->mydest : 0;
    if (receiver != ABI_DestRemote && receiver != ABI_DestRemoteExecute) next_run(query, direction, count, once);
}

/* ---- the connection ---- */

static int64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t) now.tv_sec * 1000000000 + now.tv_nsec;
}

/* The replay may be waiting for a lock of this very transaction, so the wait is short. */
static int reaches(uint64_t floor)
{
    for (int64_t began = now_ns(); pr.GetXLogReplayRecPtr(NULL) < floor; usleep(PAUSE_US))
        if (now_ns() - began > MAX_WAIT_NS) return 0;
    return 1;
}

/* Sets the backend's clock to the primary's time. A direct client can send an order too, so a difference above MAX_SKEW_US is refused. */
static int takes_clock(int64_t time)
{
    static int64_t offset;
    int64_t own = pr.GetCurrentTimestamp() - offset;
    if (time < own - MAX_SKEW_US || time > own + MAX_SKEW_US) return 0;
    advance_clock(time - own - offset);
    offset = time - own;
    return 1;
}

static void prepare_read(void)
{
    if (order.second && !takes_clock((int64_t) order.second)) note_outcome(BEHIND);
    if (!is_guarded)
    {
        /* A login trigger has run unguarded, and may have left plans with folded calls. */
        is_guarded = 1;
        drop_plans();
    }
    if (!reaches(order.number)) note_outcome(BEHIND);
    watch_locks();
}

static void read_order(void)
{
    ++*px.InterruptHoldoffCount;
    clear_text(&message);
    px.pq_getbyte();
    if (px.pq_getmessage(&message, 64) || message.len != sizeof order || (message.data[sizeof order.number] == READ) != is_reader)
        raise_error(ABI_FATAL, "08P01", "the gateway's order is malformed, or is meant for another server", NULL);
    memcpy(&order, message.data, sizeof order);
    if (is_reader) prepare_read();
    --*px.InterruptHoldoffCount;
}

static int flush(void)
{
    if (!has_greeted || !begin_message_of(TYPE)) return plain->flush();
    read_order();
    return 0;
}

static void send_verdict(char transaction_status)
{
    pr.disable_timeout(lock_timer, 0);
    if (!has_sessions_meaning()) note_outcome(BEHIND);

    /* The primary does not have an open transaction's locks, and could not go on under its snapshot. */
    _Bool may_stay_open = has_replica_transactions && *px.XactIsoLevel <= ABI_XACT_READ_COMMITTED;
    if (transaction_status == 'T' && !may_stay_open) note_outcome(UNSUITABLE);
    verdict.began = pg.GetCurrentTransactionStartTimestamp();
    verdict.level = (uint8_t) consistency;
    verdict.proof = proof_of(verdict.began);
    verdict.replayed = pr.GetCurrentReplayRecPtr(NULL);
    plain->putmessage(TYPE, (const char *) &verdict, sizeof verdict);
}

static int put_message(char type, const char *body, size_t length)
{
    if ((type == 'C' || type == 's') && order.stop_after) order.stop_after--;
    if (type != 'Z') return plain->putmessage(type, body, length);
    if (order.kind == SKIP && *body == 'T') take_time(); /* after COMMIT AND CHAIN */
    if (is_guarded) send_verdict(*body);

    /* An order is for one request. */
    has_greeted = 1;
    verdict.outcome = ACCEPTED;
    order.kind = 0;
    order.stop = NO_STOP;
    order.level = NO_FLOOR;
    return plain->putmessage(type, body, length);
}

static void after_transaction(int event, void *argument)
{
    (void)event, (void)argument;
    is_after_begin = 0;
}

/* ---- start ---- */

void begin_reads(void)
{
    if (!is_usable || has_begun) return;
    has_begun = 1;
    is_reader = pg.RecoveryInProgress();
    is_guarded = is_reader && !*pg.MyProcPort; /* a parallel worker gets no order */
    next_utility = hook_utility(run_utility);
    methods = *(plain = *pg.PqCommMethods);
    methods.putmessage = put_message;
    methods.flush = flush;
    if (*pg.MyProcPort) *pg.PqCommMethods = &methods;
    next_run = *pg.ExecutorRun_hook ? *pg.ExecutorRun_hook : pg.standard_ExecutorRun;
    *pg.ExecutorRun_hook = run;
    if (!is_reader) return;
    if (is_guarded) watch_locks();
    CHAIN_HOOK(pg.object_access_hook, on_access, next_access);
    CHAIN_HOOK(pr.ExecutorCheckPerms_hook, on_permissions, next_permissions);
    CHAIN_HOOK(pg.needs_fmgr_hook, before_function, next_needs_hook);
    pg.RegisterXactCallback(after_transaction, NULL);
    pg.RegisterSubXactCallback(after_subtransaction, NULL);
}

/* For the agent: an asynchronous commit reaches no replica before it is flushed. */
static const char *flush_commits(void)
{
    if (newest_commit_end()) pg.XLogFlush(newest_commit_end());
    return "done";
}

#define FIND(name) check_symbol(REPLICA_READS, &pr.name, #name)

void start_reads(int can_pool)
{
    static const struct abi_enum_entry levels[] = {
        { "global", GLOBAL, 0 }, { "session", SESSION, 0 }, { "eventual", EVENTUAL, 0 }, { NULL, 0, 0 },
    };
    const int hidden = ABI_GUC_NO_SHOW_ALL | ABI_GUC_NOT_IN_SAMPLE;
    if (!FIND(DefineCustomEnumVariable)) return;
    pr.DefineCustomEnumVariable("redoubt.read_consistency", "Sets which commits a read must see if the gateway sends it to a replica.",
                                NULL, &consistency, GLOBAL, levels, ABI_PGC_USERSET, hidden, NULL, NULL, NULL);
    pg.DefineCustomBoolVariable("redoubt.replica_transactions", "Lets a read-only transaction stay open on a replica.",
                                "Its table locks do not hold up the primary.", &has_replica_transactions, 0, ABI_PGC_USERSET, hidden, NULL,
                                NULL, NULL);
    pg.DefineCustomStringVariable("redoubt.flush_commits", "Flushes all asynchronous commits when it is shown.", NULL, &unused_value, "",
                                  ABI_PGC_INTERNAL, hidden | ABI_GUC_DISALLOW_IN_FILE, NULL, NULL, flush_commits);
    is_usable = can_pool && FIND(ExecutorCheckPerms_hook) && FIND(XactReadOnly)
        && FIND(MyStartTimestamp) && FIND(GetXLogReplayRecPtr) && FIND(GetCurrentReplayRecPtr) && FIND(bms_is_member) && FIND(get_func_name)
        && FIND(my_wait_event_info) && FIND(RegisterTimeout) && FIND(enable_timeout_every) && FIND(disable_timeout)
        && FIND(GetCurrentTimestamp) && FIND(get_func_rettype)
        && has_builtin("show_config_by_name") && has_builtin("show_config_by_name_missing_ok");
    if (!is_usable) return;
    original_setting = replace_builtin("show_config_by_name", replaced_setting);
    original_setting_or_null = replace_builtin("show_config_by_name_missing_ok", replaced_setting_or_null);
}
