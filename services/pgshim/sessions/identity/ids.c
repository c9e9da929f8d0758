/*
 * The process ID of a gateway's session stays the same through its moves, because clients keep it (decision 0158).
 *
 * The gateway logs in with redoubt.session_id: 1 for a new session, and later the ID that was reported to it. An ID is above every PID of
 * Linux, so it never names another process. SQL and notifications show it instead of the backend's PID, and functions take either.
 */
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "identity.h"

#define PARAMETER "redoubt.session_id"
#define NEW_ID 1
#define FIRST_ID 10000000 /* PID_MAX_LIMIT is 4194304 */

/* A slot has an ID in its upper half, and a PID in the lower. It outlasts its backend, whose notifications may still be queued. */
#define GONE (1u << 31)
#define SIGNALLED (1u << 30) /* a signal for that ID may be on its way, so the backend must not take another */
#define ID_OF(slot) ((int) ((slot) >> 32))
#define PID_OF(slot) ((int) ((slot) & (SIGNALLED - 1)))

#define SENDERS 1024
#define TAKE_PAUSE_US 200
#define TAKE_ATTEMPTS 20000

static struct
{
    int used;
    uint32_t last_id, last_sender;
    uint64_t senders[SENDERS]; /* of the last notifications of pooled sessions: an ID, and a hash of the PID, channel and payload */
    uint64_t slots[];          /* by ProcNumber; the first "used" ones have ever been written */
} *shared;
static void (*next_startup_hook)(void);
static struct abi_comm_methods *plain_methods, methods;
static _Bool shows_os_pids;

static int used_slots(void) { return __atomic_load_n(&shared->used, __ATOMIC_SEQ_CST); }

static uint64_t slot_at(int i) { return __atomic_load_n(&shared->slots[i], __ATOMIC_SEQ_CST); }

static int id_of(int pid)
{
    int former = 0;
    for (int i = 0, used = pid > 0 && !shows_os_pids ? used_slots() : 0; i < used; i++)
    {
        uint64_t slot = slot_at(i);
        if (PID_OF(slot) != pid) continue;
        if (!(slot & GONE)) return ID_OF(slot);
        former = ID_OF(slot);
    }
    return former && !pg.BackendPidGetProc(pid) ? former : pid;
}

/* Maps a session's ID to its backend's PID; an ID without a backend stays as it is. With `signals`, the slot is marked SIGNALLED. */
static int pid_of(int id, int signals)
{
    for (int i = 0, used = id >= FIRST_ID ? used_slots() : 0; i < used; i++)
    {
        uint64_t slot = slot_at(i);
        while (ID_OF(slot) == id && !(slot & GONE))
            if (!signals || __atomic_compare_exchange_n(&shared->slots[i], &slot, slot | SIGNALLED, 0, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST))
                return PID_OF(slot);
    }
    return id;
}

/* ---- taking an ID ---- */

/* An exit callback that marks the slot as gone, unless the slot has its next owner already. */
static void give_up(int code, uintptr_t number)
{
    (void)code;
    uint64_t slot = slot_at((int) number);
    while (PID_OF(slot) == *pg.MyProcPid
           && !__atomic_compare_exchange_n(&shared->slots[number], &slot, slot | GONE, 0, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST)) continue;
}

/* Writes its own slot first and scans the others then. So if two backends take one ID at once, at least one sees the other. */
static int try_to_take(int id)
{
    int mine = *pg.MyProcNumber, used = used_slots();
    while (used <= mine && !__atomic_compare_exchange_n(&shared->used, &used, mine + 1, 0, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST)) continue;
    __atomic_store_n(&shared->slots[mine], (uint64_t) id << 32 | (uint32_t) *pg.MyProcPid, __ATOMIC_SEQ_CST);
    for (int i = used_slots() - 1; i >= 0; i--)
    {
        uint64_t slot = slot_at(i);
        if (i == mine || ID_OF(slot) != id || (slot & GONE)) continue;
        __atomic_store_n(&shared->slots[mine], 0, __ATOMIC_SEQ_CST);
        return 0;
    }
    return 1;
}

/* IDs are given out in sequence from a random start. A session without a backend has no slot, so no check could find its ID in use. */
static int new_id(void) { return FIRST_ID + (int) (__atomic_add_fetch(&shared->last_id, 1, __ATOMIC_RELAXED) % (INT32_MAX - FIRST_ID)); }

int was_signalled(void) { return (slot_at(*pg.MyProcNumber) & SIGNALLED) != 0; }

/* The session's last backend may not have read its own handover yet. Each gives up its ID before it waits, so none waits for ever. */
void exchange_id(int id)
{
    if (id < FIRST_ID) raise_error(ABI_ERROR, "22023", "the session's process ID is invalid", NULL);
    if (__atomic_exchange_n(&shared->slots[*pg.MyProcNumber], 0, __ATOMIC_SEQ_CST) & SIGNALLED)
        raise_error(ABI_ERROR, "57P03", "the backend's last session has been signalled", NULL);
    for (int attempt = 1; !try_to_take(id); attempt++, usleep(TAKE_PAUSE_US))
        if (attempt == TAKE_ATTEMPTS) raise_error(ABI_ERROR, "55006", "another backend has the session's process ID", NULL);
    session_id = id;
}

/* A parallel worker gets its leader's value. 57P03 makes the gateway try again: the session's last backend may not have exited yet. */
static _Bool check_id(int *id, void **extra, int source)
{
    (void)extra;
    if (source == ABI_PGC_S_DEFAULT) return 1;
    if (source != ABI_PGC_S_CLIENT || (*id != NEW_ID && *id < FIRST_ID)) return 0;
    if (!*pg.MyProcPort) return 1;
    if (*id == NEW_ID)
        while (!try_to_take(*id = new_id())) continue;
    else if (!try_to_take(*id)) raise_error(ABI_ERROR, "57P03", "another backend has the session's process ID", NULL);
    pg.on_proc_exit(give_up, (uintptr_t) *pg.MyProcNumber);
    pg.find_option(PARAMETER, 0, 1, 0)->flags |= ABI_GUC_REPORT;
    return 1;
}

/* ---- where PostgreSQL shows or takes a PID ---- */

static uintptr_t id_datum(uintptr_t pid) { return (uintptr_t) id_of((int) pid); }

static uintptr_t returns_pid(abi_function original, struct abi_call *call) { return id_datum(original(call)); }

/* Calls the function with a PID in place of one argument. The argument is put back, because the executor sets a constant only once. */
static uintptr_t call_with(abi_function original, struct abi_call *call, int at, int pid)
{
    uintptr_t given = call->args[at].value, result;
    call->args[at].value = (uintptr_t) pid;
    result = original(call);
    call->args[at].value = given;
    return result;
}

static uintptr_t takes_pid_at(abi_function original, struct abi_call *call, int at)
{
    return call->args[at].isnull ? original(call) : call_with(original, call, at, pid_of((int) call->args[at].value, 0));
}

static uintptr_t takes_pid(abi_function original, struct abi_call *call) { return takes_pid_at(original, call, 0); }

static uintptr_t takes_pid_second(abi_function original, struct abi_call *call) { return takes_pid_at(original, call, 1); }

static uintptr_t cancels(abi_function original, struct abi_call *call)
{
    int id = (int) call->args[0].value;
    if (id >= FIRST_ID && id != session_id && is_elsewhere(id) && signal_at_gateway(id, CANCEL_SIGNAL)) return 1;
    int pid = pid_of(id, 1);
    return (pid >= FIRST_ID && signal_at_gateway(id, CANCEL_SIGNAL)) || call_with(original, call, 0, pid);
}

/* The session may get a backend, or give it up, at any time. PostgreSQL refuses a negative timeout. */
static uintptr_t terminates(abi_function original, struct abi_call *call)
{
    int id = (int) call->args[0].value, pid = pid_of(id, 1);
    if (pid >= FIRST_ID && (int64_t) call->args[1].value >= 0 && signal_at_gateway(id, TERMINATE_SIGNAL))
    {
        if ((pid = pid_of(id, 1)) != id) call_with(original, call, 0, pid);
        return 1;
    }
    uintptr_t result = call_with(original, call, 0, pid);
    if (result && pid != id) confirm_termination(id);
    return result;
}

static uintptr_t takes_pid_returns_array(abi_function original, struct abi_call *call)
{
    struct abi_int_array *pids = (struct abi_int_array *) takes_pid(original, call);
    for (int i = 0; pids->ndim == 1 && i < pids->length; i++) pids->values[i] = id_of(pids->values[i]);
    return (uintptr_t) pids;
}

static uintptr_t takes_pid_and_array(abi_function original, struct abi_call *call)
{
    uintptr_t given = call->args[1].value, result;
    struct abi_int_array *pids = pg.pg_detoast_datum_copy((void *) given);
    for (int i = 0; pids->ndim == 1 && !pids->dataoffset && i < pids->length; i++) pids->values[i] = pid_of(pids->values[i], 0);
    call->args[1].value = (uintptr_t) pids;
    result = takes_pid(original, call);
    call->args[1].value = given;
    return result;
}

/* Copies the rows that a function has stored. "other" is the number of a further column with PIDs, or 0. */
static uintptr_t with_ids(struct abi_call *call, uintptr_t result, int other, void (*amend)(uintptr_t *values, _Bool *nulls))
{
    struct abi_set_result *set = call->resultinfo;
    void *rows = set->setResult, *description = set->setDesc;
    if (!used_slots()) return result;
    int columns[] = {
        pg.SPI_fnumber(description, "pid"), pg.SPI_fnumber(description, "leader_pid"), pg.SPI_fnumber(description, "active_pid"), other,
    };
    struct abi_slot *row = pg.MakeSingleTupleTableSlot(description, pg.TTSOpsMinimalTuple);
    pg.InitMaterializedSRF(call, 0);
    while (pg.tuplestore_gettupleslot(rows, 1, 0, row))
    {
        pg.slot_getsomeattrs_int(row, *(int *) description);
        for (size_t i = 0; i < sizeof columns / sizeof *columns; i++)
        {
            int at = columns[i] - 1;
            if (at >= 0 && !row->tts_isnull[at]) row->tts_values[at] = id_datum(row->tts_values[at]);
        }
        if (amend) amend(row->tts_values, row->tts_isnull);
        pg.tuplestore_putvalues(set->setResult, set->setDesc, row->tts_values, row->tts_isnull);
    }
    pg.ExecDropSingleTupleTableSlot(row);
    pg.tuplestore_end(rows);
    return result;
}

static uintptr_t stores_rows(abi_function original, struct abi_call *call) { return with_ids(call, original(call), 0, NULL); }

/* PostgreSQL takes -1 or NULL to mean all backends. */
static uintptr_t stores_activity(abi_function original, struct abi_call *call)
{
    uintptr_t result = takes_pid(original, call);
    int id = call->args[0].isnull ? -1 : (int) call->args[0].value;
    int has_sessions = !shows_os_pids && (id == -1 || id >= FIRST_ID) && begin_activity(id == -1 ? 0 : id, call->resultinfo->setDesc);
    with_ids(call, result, 0, has_sessions ? amend_activity : NULL);
    if (has_sessions) add_missing_activity(call->resultinfo->setResult);
    return result;
}

/* The progress parameters begin at column 4, after pid, datid and relid. For CREATE INDEX, one of them is current_locker_pid. */
static uintptr_t stores_progress(abi_function original, struct abi_call *call)
{
    int is_of_index = !strcasecmp(pg.text_to_cstring((void *) call->args[0].value), "CREATE INDEX");
    return with_ids(call, original(call), is_of_index ? 4 + ABI_PROGRESS_WAITFOR_CURRENT_PID : 0, NULL);
}

/* One row at each call, and null at the end. A row begins with its length, times four (varatt.h, little-endian). */
static uintptr_t returns_row(abi_function original, struct abi_call *call)
{
    uintptr_t row = original(call);
    if (call->isnull || !used_slots()) return row;
    struct abi_heap_tuple tuple = { .t_len = *(uint32_t *) row >> 2, .t_data = (void *) row };
    void *description = ((struct abi_call_context *) call->flinfo->fn_extra)->tuple_desc;
    int column = pg.SPI_fnumber(description, "pid");
    _Bool is_null;
    uintptr_t pid = pg.SPI_getbinval(&tuple, description, column, &is_null), id = is_null ? pid : id_datum(pid);
    return id == pid ? row : (uintptr_t) pg.heap_modify_tuple_by_cols(&tuple, description, 1, &column, &id, &is_null)->t_data;
}

/* The built-in functions that show or take a PID: the first major version that has each, its name in C, and its wrapper above. */
#define FUNCTIONS(F) \
    F(17, pg_backend_pid, returns_pid) F(17, pg_stat_get_backend_pid, returns_pid) \
    F(17, pg_cancel_backend, cancels) F(17, pg_terminate_backend, terminates) F(17, pg_log_backend_memory_contexts, takes_pid) \
    F(17, pg_blocking_pids, takes_pid_returns_array) F(17, pg_safe_snapshot_blocking_pids, takes_pid_returns_array) \
    F(17, pg_stat_get_activity, stores_activity) F(17, pg_stat_get_progress_info, stores_progress) \
    F(17, pg_get_replication_slots, stores_rows) F(17, pg_lock_status, returns_row) \
    F(17, pg_isolation_test_session_is_blocked, takes_pid_and_array) \
    F(18, pg_stat_get_backend_io, takes_pid) F(18, pg_stat_get_backend_wal, takes_pid) F(18, pg_stat_reset_backend_stats, takes_pid) \
    F(18, pg_get_aios, stores_rows) \
    F(19, pg_replication_origin_session_setup, takes_pid_second)

#define DEFINE(since, name, how) \
    static abi_function original_##name; \
    static uintptr_t replaced_##name(struct abi_call *call) { return how(original_##name, call); }
FUNCTIONS(DEFINE)

static uint32_t hash_notification(int pid, const char *channel, const char *payload)
{
    return (uint32_t) add_to_hash(add_to_hash(add_to_hash(0, &pid, sizeof pid), channel, strlen(channel) + 1), payload, strlen(payload));
}

/* The queue of notifications has only the PID, and a pooled backend may serve another session before a listener reads it. */
void note_sender(const char *channel, const char *payload)
{
    uint64_t entry = (uint64_t) session_id << 32 | hash_notification(*pg.MyProcPid, channel, payload);
    __atomic_store_n(&shared->senders[__atomic_add_fetch(&shared->last_sender, 1, __ATOMIC_SEQ_CST) % SENDERS], entry, __ATOMIC_SEQ_CST);
}

static int sender_of(int pid, const char *channel)
{
    uint32_t last = __atomic_load_n(&shared->last_sender, __ATOMIC_SEQ_CST);
    int id = id_of(pid);
    if (!last || shows_os_pids || (id == pid && pg.BackendPidGetProc(pid))) return id;
    uint32_t hash = hash_notification(pid, channel, channel + strlen(channel) + 1);
    for (uint32_t age = 0; age < SENDERS; age++)
    {
        uint64_t entry = __atomic_load_n(&shared->senders[(last - age) % SENDERS], __ATOMIC_RELAXED);
        if (entry && (uint32_t) entry == hash) return ID_OF(entry);
    }
    return id;
}

/* Replaces the sender's PID in a NotificationResponse, whose body is that PID, the channel and the payload. */
static int put_message(char type, const char *body, size_t length)
{
    uint32_t sender;
    char *copy;
    int result;
    if (type != 'A' || length < sizeof sender) return plain_methods->putmessage(type, body, length);
    memcpy(&sender, body, sizeof sender);
    sender = __builtin_bswap32((uint32_t) sender_of((int) __builtin_bswap32(sender), body + sizeof sender));
    copy = memcpy(pg.palloc(length), body, length);
    result = plain_methods->putmessage(type, memcpy(copy, &sender, sizeof sender), length);
    pg.pfree(copy);
    return result;
}

/* ---- start ---- */

static size_t shared_size(void) { return sizeof *shared + (size_t) *pg.MaxBackends * sizeof *shared->slots; }

static void make_slots(void)
{
    _Bool found;
    if (next_startup_hook) next_startup_hook();
    shared = pg.ShmemInitStruct("redoubt session IDs", shared_size(), &found);
    if (found) return;
    memset(shared, 0, shared_size());
    if (!pg.pg_strong_random(&shared->last_id, sizeof shared->last_id))
        raise_error(ABI_FATAL, "XX000", "could not generate a random session ID", NULL);
}

int check_session_ids(void)
{
#define EXISTS(since, name, how) && (pg_major < since || has_builtin(#name))
    return 1 FUNCTIONS(EXISTS);
}

void start_session_ids(void)
{
    const int hidden = ABI_GUC_NO_SHOW_ALL | ABI_GUC_NOT_IN_SAMPLE;
    pg.RequestAddinShmemSpace(shared_size());
    CHAIN_HOOK(pg.shmem_startup_hook, make_slots, next_startup_hook);
#define REPLACE(since, name, how) if (pg_major >= since) original_##name = replace_builtin(#name, replaced_##name);
    FUNCTIONS(REPLACE)
    methods = *(plain_methods = *pg.PqCommMethods);
    methods.putmessage = put_message;
    *pg.PqCommMethods = &methods;
    pg.DefineCustomIntVariable(PARAMETER, "The process ID that a session of the gateway keeps through its moves.", NULL, &session_id, 0, 0,
                               INT32_MAX, ABI_PGC_BACKEND, hidden | ABI_GUC_DISALLOW_IN_FILE, check_id, NULL, NULL);
    pg.DefineCustomBoolVariable("redoubt.show_os_pids", "Shows this session the operating system's PIDs of the gateway's sessions.", NULL,
                                &shows_os_pids, 0, ABI_PGC_USERSET, hidden, NULL, NULL, NULL);
}
