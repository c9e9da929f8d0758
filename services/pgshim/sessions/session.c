/*
 * The parameters through which the gateway moves a session to another backend (docs/internals/session-moves.md). They start the folders
 * below: pool/ uses identity/, statements/ and state/, and those use only api/.
 *
 * redoubt.session_state lists all that the gateway needs. Its reader is Redoubt.Gateway/Sessions/State/SessionState.cs. The value is ASCII:
 * the format number 2, then one line for each fact. A line is a letter and fields, each after a space. In a field, "%XX" stands for a byte
 * in the server's encoding.
 *
 *   i DATABASE LOGIN SESSION CURRENT   the OIDs of the database, of the role that logged in, of session_user and of current_user
 *   x REASON [NAME]           why the session cannot move
 *   g GENERATION OID...       of the unlogged relations, and those that the session may not use (state/unlogged.c)
 *   s NAME VALUE              set by the session
 *   d NAME VALUE [BUILT-IN]   from the startup packet, or from ALTER ROLE or ALTER DATABASE ... SET
 *   f NAME VALUE              from the server's configuration
 *   D NAME VALUE [BUILT-IN]   for an s line: what RESET gives, if that comes from the login
 *   F NAME VALUE [BUILT-IN]   the same, from the server's configuration
 *   e NAME                    a placeholder that was set and reset
 *   p NAME TEXT PARAMETERS RESULT SETTINGS...   a statement prepared by a Parse message, with type OIDs, its columns and its analysis
 *                             (statements/prepared.c), and the settings of that time
 *   q NAME TEXT PARAMETERS RESULT SETTINGS...   the same for PREPARE; TEXT is that command alone
 *   u SETTINGS...             the settings under which the unnamed statement was parsed
 *   U PARAMETER... RESULT     the types of the unnamed statement; always the last line
 *
 * redoubt.session_restore takes a line p, q, D or g, and does what no SQL command can.
 */
#include <stdio.h>
#include <string.h>

#include "pool/pool.h"
#include "session.h"

static analyze_hook next_analyze_hook;
static char *state_value, *restore_value, *branch_value, *cluster_value;

static void after_analysis(void *parse_state, void *query, void *jumble)
{
    end_analysis(parse_state);
    if (is_pooled) note_compiled_text(parse_state);
    else if (session_id) note_analysis(parse_state);
    if (((struct abi_query *) query)->commandType == ABI_CMD_UTILITY && !strcmp(pg.GetCommandTagName(pg.CreateCommandTag(query)), "LOAD"))
        has_run_load = 1;
    if (next_analyze_hook) next_analyze_hook(parse_state, query, jumble);
}

/* ---- the list ---- */

/* Adds a real with all its digits, because SHOW rounds to six. */
static void add_real(struct abi_text *out, double value)
{
    char text[32];
    snprintf(text, sizeof text, "%.17g", value);
    add_field(out, text);
}

static void add_built_in(struct abi_text *out, struct abi_setting *s)
{
    const struct abi_value *value = value_of(s);
    char text[16];
    switch (s->vartype)
    {
    case ABI_PGC_BOOL: add_field(out, value->boot_val.flag ? "on" : "off"); break;
    case ABI_PGC_INT: snprintf(text, sizeof text, "%d", value->boot_val.number), add_field(out, text); break;
    case ABI_PGC_REAL: add_real(out, value->boot_val.real); break;
    case ABI_PGC_STRING: add_field(out, value->boot_val.text); break;
    case ABI_PGC_ENUM: add_field(out, pg.config_enum_lookup_by_value(s, value->boot_val.number)); break;
    }
}

/* GUC_NO_RESET marks what belongs to one transaction, the seed of random(), and redoubt.session_restore. */
static void add_setting(struct abi_text *out, struct abi_setting *s)
{
    int is_placeholder = s->flags & ABI_GUC_CUSTOM_PLACEHOLDER;
    char inherited = is_of_login(s->source) ? 'd' : 'f', kind = s->source == ABI_PGC_S_SESSION ? 's' : inherited;
    if (s->context < ABI_PGC_SUSET || (s->flags & ABI_GUC_NO_RESET)) return;
    if (s->source == ABI_PGC_S_DEFAULT)
    {
        if (is_placeholder) add_line(out, 'e', s->name);
        return;
    }
    if (kind == 's' && !(pg.ConfigOptionIsVisible(s) && can_set_again(s))) add_line(out, 'x', "privileged");
    if (!pg.ConfigOptionIsVisible(s)) return;
    add_line(out, kind, s->name);
    if (s->vartype == ABI_PGC_REAL) add_real(out, *(double *) value_of(s)->variable);
    else add_field(out, pg.ShowGUCOption(s, 0));
    if (kind == 'd' && !is_placeholder) add_built_in(out, s);
    if (kind != 's' || s->reset_source == ABI_PGC_S_DEFAULT) return;
    add_line(out, is_of_login(s->reset_source) ? 'D' : 'F', s->name);
    add_field(out, pg.GetConfigOptionResetString(s->name));
    if (!is_placeholder) add_built_in(out, s);
}

/* Every name is qualified, operators too: the session chooses search_path. A row without a second column is a reason not to move. */
static const char state_query[] =
    "SELECT name, parameter_types::pg_catalog.oid[] FROM pg_catalog.pg_prepared_statement()"
    " UNION ALL SELECT 'listen', NULL WHERE EXISTS (SELECT FROM pg_catalog.pg_listening_channels())"
    " UNION ALL SELECT 'cursor', NULL WHERE EXISTS (SELECT FROM pg_catalog.pg_cursor() WHERE is_holdable)"
    " UNION ALL SELECT 'lock', NULL WHERE EXISTS (SELECT FROM pg_catalog.pg_lock_status()"
    " WHERE locktype OPERATOR(pg_catalog.=) 'advisory' AND pid OPERATOR(pg_catalog.=) pg_catalog.pg_backend_pid())"
    " UNION ALL SELECT 'slot', NULL WHERE EXISTS (SELECT FROM pg_catalog.pg_get_replication_slots()"
    " WHERE temporary AND active_pid OPERATOR(pg_catalog.=) pg_catalog.pg_backend_pid())";

static int add_rows(struct abi_text *out, const char *query, void **kept)
{
    struct abi_rows *rows;
    if (!*kept)
    {
        void *plan = pg.SPI_prepare(query, 0, NULL);
        if (plan && pg.SPI_keepplan(plan) == 0) *kept = plan;
    }
    if (!*kept || pg.SPI_execute_plan(*kept, NULL, NULL, 1, 0) != ABI_SPI_OK_SELECT)
    {
        add_line(out, 'x', "unreadable");
        return 0;
    }
    rows = *pg.SPI_tuptable;
    for (uint64_t i = 0; i < rows->numvals; i++)
    {
        char *name = pg.SPI_getvalue(rows->vals[i], rows->tupdesc, 1), *parameters = pg.SPI_getvalue(rows->vals[i], rows->tupdesc, 2);
        if (parameters) add_statement(out, name, parameters);
        else add_line(out, 'x', name);
    }
    return 1;
}

/* The show hook of redoubt.session_state. All memory is in the caller's context, so an error needs no cleanup here. */
static const char *show_state(void)
{
    static void *state_plan, *temporary_plan;
    struct abi_text out;
    int count;
    uint32_t schema, toast_schema;

    /* Only a session of the gateway has an ID, and only for that one is the state kept. */
    if (!session_id) return "2\nx unreadable";

    /* A saved session outlives a crash, so its asynchronous commits must too. */
    if (last_commit_end) pg.XLogFlush(last_commit_end);

    /* The gateway asks a pooled backend only for that flush, which must not cost a parse of every statement. */
    if (is_pooled && !*pg.debug_query_string) return "2\nx unreadable";
    struct abi_setting **settings = pg.get_guc_variables(&count);
    pg.initStringInfo(&out);
    pg.appendStringInfo(&out, "2\ni %u %u %u %u", *pg.MyDatabaseId, pg.GetAuthenticatedUserId(), pg.GetSessionUserId(),
                        pg.GetOuterUserId());
    add_plain_obstacles(&out);
    add_unlogged(&out);
    for (int i = 0; i < count; i++) add_setting(&out, settings[i]);

    /* SHOW has no snapshot. SPI would give one to the portal, which may not exist yet, and does not release it. */
    _Bool has_snapshot = pg.ActiveSnapshotSet();
    if (!has_snapshot) pg.PushActiveSnapshot(pg.GetTransactionSnapshot());
    pg.GetTempNamespaceState(&schema, &toast_schema);
    pg.SPI_connect();
    if (schema) add_rows(&out, temporary_query, &temporary_plan);
    begin_statements();
    if (add_rows(&out, state_query, &state_plan)) end_statements(&out, state_plan);
    pg.SPI_finish();
    if (!has_snapshot) pg.PopActiveSnapshot();
    return out.len > MAX_STATE_BYTES ? "2\nx size" : out.data;
}

/* ---- restoring ---- */

/* Sets a default as a startup option of the login role would, with the same privilege. A value that the session has set stays in force. */
static void restore_default(char *line)
{
    char *name = next_field(&line), *value = next_field(&line);
    if (!value) raise_error(ABI_ERROR, "22023", "redoubt.session_restore has a malformed default", NULL);
    pg.set_config_option_ext(name, value, ABI_PGC_USERSET, ABI_PGC_S_CLIENT, pg.GetAuthenticatedUserId(), ABI_GUC_ACTION_SET, 1,
                             ABI_ERROR, 0);
}

/* No rollback undoes these, so no function may do them to its caller: only the client, by a FunctionCall. The parameter stays empty. */
static _Bool check_restore(char **value, void **extra, int source)
{
    (void)extra;
    char *line = *value, *kind;
    if (!line || !*line) return 1;
    if (source != ABI_PGC_S_SESSION) return 0;
    if (!session_id || *pg.ActivePortal || *pg.debug_query_string || pg.InLocalUserIdChange() || pg.InSecurityRestrictedOperation())
        raise_error(ABI_ERROR, "55P02", "only the gateway sets redoubt.session_restore", NULL);
    line = strcpy(pg.palloc(strlen(line) + 1), line);
    **value = 0;
    switch (*(kind = next_field(&line)))
    {
    case 'p': case 'q': restore_statement(line, *kind == 'q'); return 1;
    case 'D': restore_default(line); return 1;
    case 'g': restore_unlogged(line), pg.ResetSequenceCaches(); return 1; /* or lastval() would be that of a login trigger */
    default: return 0;
    }
}

/* ---- the branch ---- */

/* The gateway removes this option. A client that gets it here would believe itself in a branch, and change the parent. */
static const char branch_is_not_here[] =
    "redoubt.branch is an option for connecting to the gateway; connect to the gateway's address with options=-c redoubt.branch=NAME";

static _Bool check_branch(char **value, void **extra, int source)
{
    (void)value;
    (void)extra;
    if (source >= ABI_PGC_S_CLIENT) raise_error(ABI_ERROR, "55P02", branch_is_not_here, NULL);
    return 1;
}

static const char *show_branch(void) { raise_error(ABI_ERROR, "55P02", branch_is_not_here, NULL); }

/* The same for a client that would believe itself in another cluster. */
static _Bool check_cluster(char **value, void **extra, int source)
{
    (void)value;
    (void)extra;
    if (source >= ABI_PGC_S_CLIENT) raise_error(ABI_ERROR, "55P02", "redoubt.cluster is an option for a shared gateway's address", NULL);
    return 1;
}

/* ---- start ---- */

/* The postmaster calls this once, after it has read its configuration and loaded shared_preload_libraries. */
static void define_parameters(void)
{
    const int hidden = ABI_GUC_NO_SHOW_ALL | ABI_GUC_NOT_IN_SAMPLE, internal = hidden | ABI_GUC_DISALLOW_IN_FILE;
    find_essential_api();
    refuse_file_backups();
    pg.DefineCustomStringVariable("redoubt.branch", "Selects a branch at the gateway.", NULL, &branch_value, "", ABI_PGC_USERSET,
                                  internal | ABI_GUC_NO_RESET | ABI_GUC_NO_RESET_ALL, check_branch, NULL, show_branch);
    pg.DefineCustomStringVariable("redoubt.cluster", "Selects a cluster at a shared gateway.", NULL, &cluster_value, "", ABI_PGC_USERSET,
                                  internal | ABI_GUC_NO_RESET | ABI_GUC_NO_RESET_ALL, check_cluster, NULL, NULL);
    if (!(find_session_api() && check_session_layouts() && check_session_ids() && has_builtin("setseed") && start_analyses()
          && start_activity())) return;
    CHAIN_HOOK(pg.post_parse_analyze_hook, after_analysis, next_analyze_hook);
    pg.RegisterXactCallback(record_commit_end, NULL);
    start_session_ids();
    start_statements();
    start_databases();
    start_unlogged();
    start_memory();
    start_traces();
    start_pooling();
    pg.DefineCustomBoolVariable("redoubt.session_moves", "Lets the gateway move this session to another backend.", NULL, &allows_moves, 1,
                                ABI_PGC_USERSET, hidden, NULL, NULL, NULL);
    pg.DefineCustomStringVariable("redoubt.session_state", "Shows what the gateway restores when it moves this session.", NULL,
                                  &state_value, "", ABI_PGC_INTERNAL, internal, NULL, NULL, show_state);
    pg.DefineCustomStringVariable("redoubt.session_restore", "Restores a line of redoubt.session_state.", NULL, &restore_value, "",
                                  ABI_PGC_USERSET, internal | ABI_GUC_NO_RESET | ABI_GUC_NO_RESET_ALL, check_restore, NULL, NULL);
}

void session_start(void) { when_configured(define_parameters); }
