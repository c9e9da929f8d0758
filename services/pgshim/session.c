/*
 * The parameter redoubt.session_state: all that the gateway needs to move a session to another backend
 * (docs/internals/session-moves.md). Its reader is Redoubt.Gateway/Sessions/State/SessionState.cs.
 *
 * The value is ASCII: a format number, then one line for each fact. A line is a letter and fields, each after a space. In a field, "%XX"
 * stands for a byte in the server's encoding.
 *
 *   i DATABASE LOGIN SESSION CURRENT   the OIDs of the database, of the role that logged in, of session_user and of current_user
 *   s NAME VALUE              set by the session
 *   d NAME VALUE [BUILT-IN]   from the startup packet, or from ALTER ROLE or ALTER DATABASE ... SET
 *   f NAME VALUE              from the server's configuration
 *   e NAME                    a placeholder that was set and reset
 *   p NAME TEXT PARAMETERS RESULT SETTINGS...   a statement prepared by a Parse message, with type OIDs and the settings of that time
 *   q NAME TEXT PARAMETERS RESULT SETTINGS...   the same for PREPARE; TEXT is that command alone
 *   u SETTINGS...             the settings under which the unnamed statement was parsed
 *   x REASON                  why the session cannot move
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "postgres_abi.h"

/* As in pgshim.c: older images lack the newer version. */
#if defined(__x86_64__)
__asm__(".symver dlsym, dlsym@GLIBC_2.2.5");
#elif defined(__aarch64__)
__asm__(".symver dlsym, dlsym@GLIBC_2.17");
#endif

#define FORMAT "1"
#define MAX_PERIODS 16384
#define MAX_STATE_BYTES (8 << 20)

typedef void (*analyze_hook)(void *parse_state, void *query, void *jumble);

/* PostgreSQL's variables and functions, by their own names. */
static struct
{
    void (**shmem_request_hook)(void);
    analyze_hook *post_parse_analyze_hook;
    void **CurrentMemoryContext, **MessageContext, **ActivePortal;
    const char **debug_query_string;
    uint32_t *MyDatabaseId;
    uint16_t *replorigin_session_origin;
    struct abi_rows **SPI_tuptable;
    void (*DefineCustomStringVariable)(const char *name, const char *summary, const char *details, char **value, const char *initial,
                                       int context, int flags, void *check, void *assign, const char *(*show)(void));
    void (*DefineCustomBoolVariable)(const char *name, const char *summary, const char *details, _Bool *value, _Bool initial,
                                     int context, int flags, void *check, void *assign, void *show);
    const char *(*GetConfigOption)(const char *name, _Bool missing_ok, _Bool restricted);
    struct abi_setting *(*find_option)(const char *name, _Bool create, _Bool skip_errors, int level);
    struct abi_setting **(*get_guc_variables)(int *count);
    char *(*ShowGUCOption)(struct abi_setting *, _Bool with_units);
    _Bool (*ConfigOptionIsVisible)(struct abi_setting *);
    const char *(*config_enum_lookup_by_value)(struct abi_setting *, int value);
    int (*pg_parameter_aclcheck)(const char *name, uint32_t role, uint64_t mode);
    uint32_t (*GetAuthenticatedUserId)(void), (*GetSessionUserId)(void), (*GetOuterUserId)(void);
    void (*GetTempNamespaceState)(uint32_t *schema, uint32_t *toast_schema);
    struct abi_prepared *(*FetchPreparedStatement)(const char *name, _Bool must_exist);
    int64_t (*GetCurrentStatementStartTimestamp)(void);
    int (*CreateCommandTag)(void *node);
    const char *(*GetCommandTagName)(int tag);
    int (*SPI_connect)(void), (*SPI_finish)(void), (*SPI_keepplan)(void *plan);
    void *(*SPI_prepare)(const char *query, int count, uint32_t *types);
    int (*SPI_execute_plan)(void *plan, void *values, const char *nulls, _Bool read_only, long limit);
    char *(*SPI_getvalue)(void *row, void *description, int column);
    void (*initStringInfo)(struct abi_text *), (*appendStringInfoChar)(struct abi_text *, char);
    void (*appendStringInfoString)(struct abi_text *, const char *);
    void (*pfree)(void *);
} pg;

/* What decides the meaning of a statement's text when it is parsed. The gateway has the same list (ParseSettings.cs). */
static const char *const parse_setting_names[] = {
    "standard_conforming_strings", "backslash_quote", "array_nulls", "transform_null_equals", "xmloption", "DateStyle", "IntervalStyle",
    "TimeZone", "timezone_abbreviations", "lc_monetary", "search_path", "session_authorization", "role", "client_encoding",
};
#define PARSE_SETTINGS ((int) (sizeof parse_setting_names / sizeof *parse_setting_names))
static struct abi_setting *parse_settings[PARSE_SETTINGS];

/* Statements that began from first to last were prepared under these settings: strings, one after the other. */
struct period { int64_t first, last; char *settings; _Bool in_use; };
static struct period *periods;
static int period_count;
static char *unnamed_settings;

static void (*next_request_hook)(void);
static analyze_hook next_analyze_hook;
static int major;
static char *state_value;
static _Bool moves = 1, has_loaded;

/* ---- the settings under which statements are prepared ---- */

/* Returns its argument if that equals the present settings, and else a new copy of them; NULL without memory. */
static char *present_settings(char *known)
{
    char *values[PARSE_SETTINGS], *result = known, *at = known;
    size_t length = 0;
    for (int i = 0; i < PARSE_SETTINGS; i++)
    {
        values[i] = pg.ShowGUCOption(parse_settings[i], 0);
        length += strlen(values[i]) + 1;
        at = at && !strcmp(at, values[i]) ? at + strlen(at) + 1 : NULL;
    }
    if (!at && (at = result = malloc(length)))
        for (int i = 0; i < PARSE_SETTINGS; i++) at = stpcpy(at, values[i]) + 1;
    for (int i = 0; i < PARSE_SETTINGS; i++) pg.pfree(values[i]);
    return result;
}

/* A statement that falls into no period keeps its session from moving. When the table is full, the last period gives way. */
static void note_preparation(void)
{
    int64_t now = pg.GetCurrentStatementStartTimestamp();
    struct period *last = period_count ? &periods[period_count - 1] : NULL;
    char *known = last && last->last <= now ? last->settings : NULL, *settings;
    if (!periods && !(periods = malloc(MAX_PERIODS * sizeof *periods))) return;
    if (!(settings = present_settings(known))) return;
    if (settings == known) last->last = now;
    else
    {
        if (period_count == MAX_PERIODS) free(periods[--period_count].settings);
        periods[period_count++] = (struct period) { now, now, settings, 0 };
    }
}

/*
 * Only Parse and PREPARE infer the types of parameters. The unnamed statement is parsed outside a portal, in a context of its own.
 * So is a PREPARE in a login trigger, but then there is no query string.
 */
static void after_analysis(void *parse_state, void *query, void *jumble)
{
    if (*(void **) ((char *) parse_state + ABI_COERCE_PARAM_HOOK_AT(major)))
    {
        if (*pg.ActivePortal || !*pg.debug_query_string || *pg.CurrentMemoryContext == *pg.MessageContext) note_preparation();
        else
        {
            char *settings = present_settings(unnamed_settings);
            if (settings != unnamed_settings) free(unnamed_settings), unnamed_settings = settings;
        }
    }
    if (((struct abi_query *) query)->commandType == ABI_CMD_UTILITY && !strcmp(pg.GetCommandTagName(pg.CreateCommandTag(query)), "LOAD"))
        has_loaded = 1;
    if (next_analyze_hook) next_analyze_hook(parse_state, query, jumble);
}

/* NULL unless exactly one period has that time: one command may prepare several statements under different settings. */
static const char *settings_at(int64_t time)
{
    const char *found = NULL;
    int matches = 0;
    for (int i = 0; i < period_count; i++)
    {
        if (time < periods[i].first || time > periods[i].last) continue;
        periods[i].in_use = 1;
        found = periods[i].settings;
        matches++;
    }
    return matches == 1 ? found : NULL;
}

/* Call it when settings_at has seen every statement. The last period stays: it may still grow. */
static void drop_unused_periods(void)
{
    int kept = 0;
    for (int i = 0; i < period_count; i++)
    {
        if (periods[i].in_use || i == period_count - 1) periods[i].in_use = 0, periods[kept++] = periods[i];
        else free(periods[i].settings);
    }
    period_count = kept;
}

/* ---- the value ---- */

static void add_bytes(struct abi_text *out, const char *bytes, size_t length)
{
    pg.appendStringInfoChar(out, ' ');
    for (size_t i = 0; i < length && out->len <= MAX_STATE_BYTES; i++)
    {
        unsigned char c = (unsigned char) bytes[i];
        char escaped[] = { '%', "0123456789ABCDEF"[c >> 4], "0123456789ABCDEF"[c & 15], 0 };
        if (c > ' ' && c < 127 && c != '%') pg.appendStringInfoChar(out, (char) c);
        else pg.appendStringInfoString(out, escaped);
    }
}

static void add_field(struct abi_text *out, const char *text) { add_bytes(out, text ? text : "", text ? strlen(text) : 0); }

static void add_line(struct abi_text *out, char kind, const char *first)
{
    pg.appendStringInfoChar(out, '\n');
    pg.appendStringInfoChar(out, kind);
    if (first) add_field(out, first);
}

static void add_parse_settings(struct abi_text *out, const char *settings)
{
    for (int i = 0; i < PARSE_SETTINGS; i++, settings += strlen(settings) + 1) add_field(out, settings);
}

/* SHOW rounds to six digits. */
static void add_real(struct abi_text *out, double value)
{
    char text[32];
    snprintf(text, sizeof text, "%.17g", value);
    add_field(out, text);
}

static void add_built_in(struct abi_text *out, struct abi_setting *s)
{
    char text[16];
    switch (s->vartype)
    {
    case ABI_PGC_BOOL: add_field(out, s->boot_val.flag ? "on" : "off"); break;
    case ABI_PGC_INT: snprintf(text, sizeof text, "%d", s->boot_val.number), add_field(out, text); break;
    case ABI_PGC_REAL: add_real(out, s->boot_val.real); break;
    case ABI_PGC_STRING: add_field(out, s->boot_val.text); break;
    case ABI_PGC_ENUM: add_field(out, pg.config_enum_lookup_by_value(s, s->boot_val.number)); break;
    }
}

/* A SECURITY DEFINER function may have set what neither role of the session could set again. */
static int can_set_again(const struct abi_setting *s)
{
    return s->context == ABI_PGC_USERSET || pg.pg_parameter_aclcheck(s->name, pg.GetAuthenticatedUserId(), ABI_ACL_SET) == ABI_ACLCHECK_OK
        || pg.pg_parameter_aclcheck(s->name, pg.GetOuterUserId(), ABI_ACL_SET) == ABI_ACLCHECK_OK;
}

/* GUC_NO_RESET marks what belongs to one transaction, and the seed of random(), which cannot be read. */
static void add_setting(struct abi_text *out, struct abi_setting *s)
{
    int is_placeholder = s->flags & ABI_GUC_CUSTOM_PLACEHOLDER;
    char kind = s->source == ABI_PGC_S_SESSION ? 's' : s->source >= ABI_PGC_S_GLOBAL && s->source <= ABI_PGC_S_CLIENT ? 'd' : 'f';
    if (s->context < ABI_PGC_SUSET || (s->flags & ABI_GUC_NO_RESET)) return;
    if (s->source == ABI_PGC_S_DEFAULT)
    {
        if (is_placeholder) add_line(out, 'e', s->name);
        return;
    }
    if (kind == 's' && !(pg.ConfigOptionIsVisible(s) && can_set_again(s))) add_line(out, 'x', "privileged");
    if (!pg.ConfigOptionIsVisible(s)) return;
    add_line(out, kind, s->name);
    if (s->vartype == ABI_PGC_REAL) add_real(out, *(double *) s->variable);
    else add_field(out, pg.ShowGUCOption(s, 0));
    if (kind == 'd' && !is_placeholder) add_built_in(out, s);
}

static void add_statement(struct abi_text *out, const char *name, const char *parameters, const char *result)
{
    const struct abi_prepared *prepared = pg.FetchPreparedStatement(name, 1);
    const struct abi_raw_statement *raw = prepared->plansource->raw_parse_tree;
    const char *text = *(const char **) ((char *) prepared->plansource + ABI_QUERY_STRING_AT(major));
    const char *settings = settings_at(prepared->prepare_time);
    size_t length = strlen(text);
    if (prepared->from_sql && raw && raw->stmt_location >= 0 && (size_t) raw->stmt_location + (size_t) raw->stmt_len <= length)
    {
        text += raw->stmt_location;
        length = raw->stmt_len > 0 ? (size_t) raw->stmt_len : length - (size_t) raw->stmt_location;
    }
    add_line(out, prepared->from_sql ? 'q' : 'p', name);
    add_bytes(out, text, length);
    add_field(out, parameters);
    add_field(out, result);
    if (settings) add_parse_settings(out, settings);
    else if (raw) add_line(out, 'x', "statement");
}

/* Every name is qualified, operators too: the session chooses search_path. A row without a second column is a reason not to move. */
static const char state_query[] =
    "SELECT name, parameter_types::pg_catalog.oid[], result_types::pg_catalog.oid[] FROM pg_catalog.pg_prepared_statement()"
    " UNION ALL SELECT 'listen', NULL, NULL WHERE EXISTS (SELECT FROM pg_catalog.pg_listening_channels())"
    " UNION ALL SELECT 'cursor', NULL, NULL WHERE EXISTS (SELECT FROM pg_catalog.pg_cursor() WHERE is_holdable)"
    " UNION ALL SELECT 'lock', NULL, NULL WHERE EXISTS (SELECT FROM pg_catalog.pg_lock_status()"
    " WHERE locktype OPERATOR(pg_catalog.=) 'advisory' AND pid OPERATOR(pg_catalog.=) pg_catalog.pg_backend_pid())";
static const char temporary_query[] =
    "SELECT 'temporary'::pg_catalog.text, NULL::pg_catalog.text FROM pg_catalog.pg_depend"
    " WHERE refclassid OPERATOR(pg_catalog.=) 'pg_catalog.pg_namespace'::pg_catalog.regclass::pg_catalog.oid"
    " AND refobjid OPERATOR(pg_catalog.=) pg_catalog.pg_my_temp_schema() LIMIT 1";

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
        if (parameters) add_statement(out, name, parameters, pg.SPI_getvalue(rows->vals[i], rows->tupdesc, 3));
        else add_line(out, 'x', name);
    }
    return 1;
}

/* All memory is the caller's context's. An error leaves through here as through any function of PostgreSQL. */
static const char *show_state(void)
{
    static void *state_plan, *temporary_plan;
    struct abi_text out;
    int count;
    char identity[48];
    uint32_t schema, toast_schema;
    struct abi_setting **settings = pg.get_guc_variables(&count);
    pg.initStringInfo(&out);
    pg.appendStringInfoString(&out, FORMAT);
    snprintf(identity, sizeof identity, "\ni %u %u %u %u", *pg.MyDatabaseId, pg.GetAuthenticatedUserId(), pg.GetSessionUserId(),
             pg.GetOuterUserId());
    pg.appendStringInfoString(&out, identity);
    if (!moves) add_line(&out, 'x', "off");
    if (has_loaded) add_line(&out, 'x', "library");
    if (*pg.replorigin_session_origin) add_line(&out, 'x', "origin");
    for (int i = 0; i < count; i++) add_setting(&out, settings[i]);
    if (unnamed_settings) add_line(&out, 'u', NULL), add_parse_settings(&out, unnamed_settings);

    pg.GetTempNamespaceState(&schema, &toast_schema);
    pg.SPI_connect();
    if (add_rows(&out, state_query, &state_plan)) drop_unused_periods();
    if (schema) add_rows(&out, temporary_query, &temporary_plan);
    pg.SPI_finish();
    return out.len > MAX_STATE_BYTES ? FORMAT "\nx size" : out.data;
}

/* ---- start ---- */

/* The postmaster calls this once, after it has read its configuration and loaded shared_preload_libraries. */
static void define_parameters(void)
{
    const int hidden = ABI_GUC_NO_SHOW_ALL | ABI_GUC_NOT_IN_SAMPLE;
    const char *version = pg.GetConfigOption("server_version_num", 0, 0);
    major = (version[0] - '0') * 10 + version[1] - '0';
    if (next_request_hook) next_request_hook();
    if (major < ABI_OLDEST_MAJOR || major > ABI_NEWEST_MAJOR) return;
    for (int i = 0; i < PARSE_SETTINGS; i++)
        if (!(parse_settings[i] = pg.find_option(parse_setting_names[i], 0, 1, 0))) return;
    next_analyze_hook = *pg.post_parse_analyze_hook;
    *pg.post_parse_analyze_hook = after_analysis;
    pg.DefineCustomBoolVariable("redoubt.session_moves", "Lets the gateway move this session to another backend.", NULL, &moves, 1,
                                ABI_PGC_USERSET, hidden, NULL, NULL, NULL);
    pg.DefineCustomStringVariable("redoubt.session_state", "Shows what the gateway restores when it moves this session.", NULL,
                                  &state_value, "", ABI_PGC_INTERNAL, hidden | ABI_GUC_DISALLOW_IN_FILE, NULL, NULL, show_state);
}

#define FIND(name) (*(void **) &pg.name = dlsym(RTLD_DEFAULT, #name))

__attribute__((constructor)) static void start(void)
{
    if (!(FIND(shmem_request_hook) && FIND(post_parse_analyze_hook) && FIND(CurrentMemoryContext) && FIND(MessageContext)
          && FIND(ActivePortal) && FIND(replorigin_session_origin) && FIND(SPI_tuptable) && FIND(DefineCustomStringVariable)
          && FIND(DefineCustomBoolVariable) && FIND(GetConfigOption) && FIND(find_option) && FIND(get_guc_variables) && FIND(ShowGUCOption)
          && FIND(ConfigOptionIsVisible) && FIND(config_enum_lookup_by_value) && FIND(pg_parameter_aclcheck)
          && FIND(GetAuthenticatedUserId) && FIND(GetOuterUserId) && FIND(GetTempNamespaceState) && FIND(FetchPreparedStatement)
          && FIND(GetCurrentStatementStartTimestamp) && FIND(CreateCommandTag) && FIND(GetCommandTagName) && FIND(SPI_connect)
          && FIND(SPI_finish) && FIND(SPI_keepplan) && FIND(SPI_prepare) && FIND(SPI_execute_plan) && FIND(SPI_getvalue)
          && FIND(initStringInfo) && FIND(appendStringInfoChar) && FIND(appendStringInfoString) && FIND(pfree)
          && FIND(MyDatabaseId) && FIND(GetSessionUserId) && FIND(debug_query_string))) return;
    next_request_hook = *pg.shmem_request_hook;
    *pg.shmem_request_hook = define_parameters;
}
