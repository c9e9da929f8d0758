/*
 * A pooled backend reports what has changed in its session, and takes over another session's state (docs/internals/pooling.md).
 *
 * Both are messages of the type 'y', which PostgreSQL's protocol does not have and the gateway accepts from no client. A body is sections:
 * a letter, a little-endian 32-bit length, and bytes. The reader is Redoubt.Gateway/Sessions/Pooling/Sections.cs, which names them.
 *
 * A report precedes a ReadyForQuery outside a transaction. A handover follows a Flush, and is read while PostgreSQL flushes; if that did
 * not happen, PostgreSQL would find an invalid type and end the backend. After it comes a Close of the unnamed statement, or an empty
 * Parse and a Sync. Their answer is replaced by a report that confirms the handover. Until then every error is FATAL.
 */
#include <string.h>

#include "pool.h"

#define TYPE 'y'
#define MAX_HANDOVER_BYTES (64 << 20)
#define MAX_PARAMETERS 64

static struct abi_comm_methods *plain, methods;
static utility_hook next_utility;
static void *locks, *portals;
static struct abi_text out, handover, scratch;
static _Bool is_usable, is_asked, has_greeted, is_idle, skips_flush, flushes_error;

/* What has been reported to the gateway. */
static struct abi_text obstacles, generation;
static uint64_t reported_digest, reported_commit;
static struct { int idle_timeout, has_replica_transactions; } reported_options;
static _Bool reported_private, reported_unflushed;

/* The obstacles that only a query can find, and whether each may have changed since that query last ran. */
static _Bool listens, has_temporary, has_slot, may_listen, may_have_temporary, may_have_slot, is_unreadable;

/* The body of the last ParameterStatus for each parameter, and the sum of their hashes. */
static struct abi_text parameters[MAX_PARAMETERS];
static uint64_t digest;

static enum { NONE, AWAITS_CLOSE, AWAITS_PARSE, AWAITS_SYNC } stage;
static struct span unnamed;
static int owner; /* the ID of the session, which a replica's backend does not take */

/* PostgreSQL's main loop, during a handover. An error without a handler is FATAL, whatever a session makes of exit_on_error. */
static void *main_handler;

/* ---- what statements do ---- */

static int leaves_session_alone(const char *tag)
{
    return IS(tag, "BEGIN", "START TRANSACTION", "COMMIT", "ROLLBACK", "SAVEPOINT", "RELEASE", "SHOW", "FETCH", "EXECUTE");
}

/* Any other command may change settings, or run functions under its own. */
static int leaves_settings_alone(const char *tag)
{
    return IS(tag, "PREPARE", "DEALLOCATE", "DECLARE CURSOR", "CLOSE CURSOR", "CALL", "DO", "COPY", "LOCK TABLE", "NOTIFY");
}

static void run_utility(void *statement, const char *text, _Bool read_only, int context, void *values, void *environment,
                        void *destination, void *completion)
{
    const char *tag = pg.GetCommandTagName(pg.CreateCommandTag(statement));
    if (IS(tag, "SET", "RESET")) outdate_code();
    else if (!leaves_session_alone(tag))
    {
        if (!leaves_settings_alone(tag)) outdate_code();
        may_have_temporary = 1;
        may_listen |= IS(tag, "LISTEN") || (listens && IS(tag, "UNLISTEN", "DISCARD ALL"));
        if (IS(tag, "NOTIFY"))
        {
            const struct abi_notify *notify = MEMBER(struct abi_notify *, statement, UTILITY_STMT);
            note_sender(notify->conditionname, notify->payload ? notify->payload : "");
        }
    }
    next_utility(statement, text, read_only, context, values, environment, destination, completion);
    if (IS(tag, "PREPARE")) note_last_statement();
    else if (IS(tag, "DISCARD ALL", "DISCARD SEQUENCES")) forget_sequences();
    else if (IS(tag, "DISCARD PLANS"))
    {
        bind_all_statements();
        outdate_statements();
    }
    if (IS(tag, "DISCARD ALL", "DEALLOCATE ALL")) deallocate_unbound();
}

static void on_set_config(struct abi_call *call)
{
    (void)call;
    outdate_code();
}

static void on_statement_list(struct abi_call *call)
{
    (void)call;
    bind_all_statements();
}

static void on_slot(struct abi_call *call)
{
    (void)call;
    may_have_slot = 1;
}

static const char *text_at(struct abi_call *call, int at)
{
    return call->args[at].isnull ? "" : pg.text_to_cstring((void *) call->args[at].value);
}

static void on_notify(struct abi_call *call) { note_sender(text_at(call, 0), text_at(call, 1)); }

/* The built-in functions that can change a session's state, by their names in C, each with what to call before it. */
#define FUNCTIONS(F) \
    F(set_config_by_name, on_set_config) F(pg_notify, on_notify) F(pg_prepared_statement, on_statement_list) \
    F(pg_create_physical_replication_slot, on_slot) F(pg_create_logical_replication_slot, on_slot) \
    F(pg_copy_physical_replication_slot_a, on_slot) F(pg_copy_physical_replication_slot_b, on_slot) \
    F(pg_copy_logical_replication_slot_a, on_slot) F(pg_copy_logical_replication_slot_b, on_slot) \
    F(pg_copy_logical_replication_slot_c, on_slot)

#define DEFINE(name, before) \
    static abi_function original_##name; \
    static uintptr_t replaced_##name(struct abi_call *call) \
    { \
        if (is_pooled) before(call); \
        return original_##name(call); \
    }
FUNCTIONS(DEFINE)

/* ---- reports ---- */

static const char listen_query[] = "SELECT FROM pg_catalog.pg_listening_channels()";
static const char slot_query[] =
    "SELECT FROM pg_catalog.pg_get_replication_slots() WHERE temporary AND active_pid OPERATOR(pg_catalog.=) pg_catalog.pg_backend_pid()";

static _Bool finds_row(const char *query)
{
    need_transaction();
    pg.SPI_connect();
    if (pg.SPI_execute(query, 1, 1) != ABI_SPI_OK_SELECT) raise_error(ABI_ERROR, "XX000", "could not read the session's state", NULL);
    _Bool found = *px.SPI_processed > 0;
    pg.SPI_finish();
    return found;
}

static uint32_t temporary_schema(void)
{
    uint32_t schema, toast_schema;
    pg.GetTempNamespaceState(&schema, &toast_schema);
    return schema;
}

/* Between transactions, only advisory locks and WITH HOLD cursors are left in their tables. */
static void add_obstacles(struct abi_text *lines, int holds_lock)
{
    if (may_listen) listens = finds_row(listen_query);
    if (may_have_slot || has_slot) has_slot = finds_row(slot_query);
    if (temporary_schema() && (may_have_temporary || (!has_temporary && last_commit_end != reported_commit)))
        has_temporary = finds_row(temporary_query);
    may_listen = may_have_slot = may_have_temporary = 0;
    add_plain_obstacles(lines);
    if (listens) add_line(lines, 'x', "listen");
    if (has_slot) add_line(lines, 'x', "slot");
    if (has_temporary) add_line(lines, 'x', "temporary");
    if (holds_lock) add_line(lines, 'x', "lock");
    if (px.hash_get_num_entries(portals)) add_line(lines, 'x', "cursor");
}

/* Reports the end of the last commit until it is flushed, because a session outlives a crash only if its asynchronous commits do. */
static void report_commit(void)
{
    if (last_commit_end == reported_commit && !reported_unflushed) return;
    struct { uint64_t end, flushed, is_new; } commit = { last_commit_end, px.GetFlushRecPtr(NULL), last_commit_end != reported_commit };
    _Bool is_unflushed = commit.flushed < commit.end;
    if (reported_unflushed || is_unflushed) add_section(&out, 'C', &commit, sizeof commit);
    reported_commit = last_commit_end;
    reported_unflushed = is_unflushed;
}

static void report_generation(void)
{
    clear_text(&generation);
    add_unlogged(&generation);
    add_string(&generation, "");
    add_section(&out, 'G', generation.data, generation.len);
}

static void report_numbers(void)
{
    if (reported_digest != digest) add_section(&out, 'P', &digest, sizeof digest);
    __typeof__(reported_options) options = { *px.IdleSessionTimeout, has_replica_transactions };
    if (memcmp(&options, &reported_options, sizeof options)) add_section(&out, 'T', &options, sizeof options);
    reported_digest = digest;
    reported_options = options;
}

static void make_report(void)
{
    /* This comes first, because the queries below take locks too. */
    int holds_lock = px.hash_get_num_entries(locks) > 0;
    if (!has_greeted)
    {
        /* The gateway refuses a backend whose first report begins otherwise. */
        add_section(&out, 'V', NULL, 0);
        report_login(&out);
        report_generation();
        owner = session_id;
    }
    const char *of_settings = report_settings(&out);
    int is_too_large = report_statements(&out);
    is_too_large |= report_sequences(&out);
    is_too_large |= report_modules(&out);
    clear_text(&scratch);
    add_obstacles(&scratch, holds_lock);
    end_transaction();
    if (of_settings) add_line(&scratch, 'x', of_settings);
    if (is_too_large) add_line(&scratch, 'x', "size");
    if (!has_text(&obstacles, scratch.data, scratch.len))
    {
        set_text(&obstacles, scratch.data, scratch.len);
        add_section(&out, 'X', scratch.data, scratch.len);
    }

    /* Each of these leaves traces that another session could see, so the gateway must close the backend instead of handing it over. */
    if (!reported_private && (temporary_schema() || *px.NLocBuffer || has_used_dblink() || was_signalled() || should_retire()))
    {
        reported_private = 1;
        add_section(&out, 'R', NULL, 0);
    }
    report_meaning(&out);
    report_commit();
    report_numbers();
}

static void send_report(void)
{
    if (out.len) plain->putmessage(TYPE, out.data, (size_t) out.len);
    clear_text(&out);
}

/* After an error the gateway has missed changes, so the session keeps its backend for good. Without a first report it is not pooled. */
static void report(void)
{
    if (is_unreadable) return;
    if (!attempt(make_report))
    {
        is_unreadable = 1;
        clear_text(&out);
        clear_text(&obstacles);
        add_line(&obstacles, 'x', "unreadable");
        if (has_greeted) add_section(&out, 'X', obstacles.data, obstacles.len);
        else is_pooled = 0;
    }
    has_greeted = 1;
    send_report();
}

static uint64_t hash_of(const struct abi_text *text) { return text->len ? add_to_hash(0, text->data, (size_t) text->len) : 0; }

static void note_parameter(const char *body, size_t length)
{
    struct abi_text *kept = parameters;
    if (!strcmp(body, "redoubt.session_id")) return;
    while (kept < parameters + MAX_PARAMETERS - 1 && kept->len && strcmp(kept->data, body)) kept++;
    digest -= hash_of(kept);
    set_text(kept, body, (int) length);
    digest += hash_of(kept);
}

/* ---- handovers ---- */

static int next_section(struct span *from, char *tag, struct span *section)
{
    if (!from->len) return 0;
    *tag = *take_bytes(from, 1);
    take_value(from, &section->len, sizeof section->len);
    section->data = take_bytes(from, section->len);
    return 1;
}

/* A replica has no unlogged relations, and must not change what the session knows of them. */
static void take_generation(struct span line)
{
    if (has_text(&generation, line.data, line.len) || pg.RecoveryInProgress()) return;
    need_transaction();
    restore_unlogged(take_string(&line));
    report_generation();
}

/* Applies the handover's sections, whose letters Sections.cs explains. The gateway sends the defaults (D) before the settings (S). */
static void take_over(void)
{
    struct span section, defaults = { 0 }, sequences = { 0 }, reservations = { 0 }, modules = { 0 }, meaning = { 0 };
    char tag;
    int id = 0, has_other_settings = 0, is_newer = 0;
    uint64_t commit;
    unnamed = (struct span) { 0 };
    unbind_statements();
    forget_used_libraries();
    for (struct span rest = span_of(&handover); next_section(&rest, &tag, &section);)
    {
        switch (tag)
        {
        case 'N':
            take_value(&section, &id, sizeof id);
            if (!is_reader) exchange_id(id);
            break;
        case 'D': defaults = section; break;
        case 'S': has_other_settings |= take_settings(defaults, section); break;
        case 'G': take_generation(section); break;
        case 'P': take_value(&section, &reported_digest, sizeof reported_digest); break;
        case 'Q': sequences = section; break;
        case 'U': unnamed = section; break;
        case 'W': is_newer = 1; break;
        case 'F': meaning = section; break;
        case 'H': reservations = section; break;
        case 'M': modules = section; break;
        case 'Z': case 'l': case 'x': case 'm': take_library(tag, section); break;
        case 'C':
            take_value(&section, &commit, sizeof commit);
            if (commit > last_commit_end) reported_commit = last_commit_end = commit;
            reported_unflushed = 1;
            break;
        default: refuse_malformed();
        }
    }
    take_sequences(sequences, reservations);
    end_transaction();
    take_modules(modules);
    take_meaning(meaning);
    take_code(id != owner, has_other_settings, is_newer);
    owner = id;
    px.ReportChangedGUCOptions();
}

static void read_handover(void)
{
    main_handler = *px.PG_exception_stack;
    *px.PG_exception_stack = NULL;
    ++*px.InterruptHoldoffCount;
    clear_text(&handover);
    px.pq_getbyte();
    if (px.pq_getmessage(&handover, MAX_HANDOVER_BYTES)) refuse_malformed();
    if (!is_idle || stage || px.IsTransactionOrTransactionBlock() || *pg.debug_query_string || obstacles.len)
        raise_error(ABI_ERROR, "55000", "the backend has state that cannot be removed, such as that of a login trigger", NULL);
    stage = AWAITS_CLOSE;
    is_idle = 0;
    take_over();
    if (unnamed.len) stage = AWAITS_PARSE;
    --*px.InterruptHoldoffCount;
}

/* The client may have missed a reload, or come from another server. The gateway passes on only the values that are new to it. */
static int confirm(void)
{
    for (struct abi_text *kept = parameters; reported_digest != digest && kept < parameters + MAX_PARAMETERS && kept->len; kept++)
        plain->putmessage('S', kept->data, (size_t) kept->len);
    reported_options.idle_timeout = -1; /* so that the options are reported for the new session */
    report_numbers();
    add_section(&out, 'A', NULL, 0);
    send_report();
    clear_text(&handover);
    stage = NONE;
    is_idle = 1;
    *px.PG_exception_stack = main_handler;
    main_handler = NULL;
    return 0;
}

/* ---- the connection ---- */

/* Only errors and notices pass. CloseComplete, ParseComplete and ReadyForQuery answer the gateway's messages behind the handover. */
static int put_during_handover(char type, const char *body, size_t length)
{
    if (type == 'E' || type == 'N') return plain->putmessage(type, body, length);
    if (type == '3' && stage == AWAITS_CLOSE) return confirm();
    if (type == 'Z' && stage == AWAITS_SYNC)
    {
        skips_flush = 1;
        return confirm();
    }
    if (type == '1' && stage == AWAITS_PARSE)
    {
        fill_unnamed(unnamed);
        stage = AWAITS_SYNC;
    }
    else if (type != 'S') refuse_malformed();
    return 0;
}

/*
 * Describe analyzes a statement from the library between its two answers, which must not take the transaction's snapshot. Under READ
 * COMMITTED the analysis leaves nothing of its own snapshot but that flag.
 */
static void around_description(char type)
{
    static _Bool is_describing;
    static int isolation;
    if (type == 't' && !*px.FirstSnapshotSet)
    {
        is_describing = 1;
        isolation = *px.XactIsoLevel;
        *px.XactIsoLevel = ABI_XACT_READ_COMMITTED;
    }
    else if (is_describing && (type == 'T' || type == 'n' || type == 'E'))
    {
        is_describing = 0;
        *px.XactIsoLevel = isolation;
        *px.FirstSnapshotSet = 0;
    }
}

static int put_message(char type, const char *body, size_t length)
{
    if (type == 'S') note_parameter(body, length);
    flushes_error = type == 'E' || type == 'N';
    if (type == 'N' && is_binding) return 0;
    if (stage) return put_during_handover(type, body, length);
    if (type != 'S' && type != 'N' && type != 'A') is_idle = type == 'Z' && *body == 'I';
    if (type == '1') note_last_statement();
    around_description(type);
    if (type == 'Z' && is_idle && session_id) report();
    return plain->putmessage(type, body, length);
}

/* The confirmation goes out with the answer to the client's request, so a handover costs no system call. */
static int flush(void)
{
    if (skips_flush)
    {
        skips_flush = 0;
        return 0;
    }
    _Bool may_read = !flushes_error && has_greeted && !main_handler;
    flushes_error = 0;
    if (!may_read || !begin_message_of(TYPE)) return plain->flush();
    read_handover();
    return 0;
}

/* ---- start ---- */

/* The check hook of redoubt.pooled, which makes the backend a pooled one at the login. A parallel worker inherits its leader's value. */
static _Bool check_pooled(_Bool *value, void **extra, int source)
{
    (void)extra;
    if (source != ABI_PGC_S_CLIENT) return !*value;
    if (*value) begin_reads();
    if (!*value || !is_usable || is_pooled || !*pg.MyProcPort) return 1;
    locks = find_table(*px.TopMemoryContext, "LOCALLOCK hash");
    portals = find_table(*px.TopMemoryContext, "Portal hash");
    if (!check_that(POOLING, locks && portals && begin_statement_notes() && begin_library(), "set of hash tables")) return 1;
    is_pooled = 1;
    clear_text(&out);
    begin_settings();
    begin_code();
    forget_sequences();
    next_utility = hook_utility(run_utility);
    methods = *(plain = *pg.PqCommMethods);
    methods.putmessage = put_message;
    methods.flush = flush;
    *pg.PqCommMethods = &methods;
    return 1;
}

void start_pooling(void)
{
#define EXISTS(name, before) && has_builtin(#name)
#define REPLACE(name, before) original_##name = replace_builtin(#name, replaced_##name);
    is_usable = find_pool_api() && check_settings() FUNCTIONS(EXISTS) && start_sequences() && start_commits();
    if (is_usable) { FUNCTIONS(REPLACE) }
    start_reads(is_usable);
    pg.DefineCustomBoolVariable("redoubt.pooled", "Lets the gateway hand this backend from session to session.", NULL, &is_asked, 0,
                                ABI_PGC_BACKEND, ABI_GUC_NO_SHOW_ALL | ABI_GUC_NOT_IN_SAMPLE | ABI_GUC_DISALLOW_IN_FILE, check_pooled, NULL,
                                NULL);
}
