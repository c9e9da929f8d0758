/*
 * Lists and restores a session's prepared statements, with the settings under which each was prepared and the columns that its client
 * expects. That includes statements that a schema change has outdated.
 */
#define _GNU_SOURCE
#include <stdlib.h>
#include <string.h>

#include "statements.h"

#define MAX_PERIODS 16384

/* Statements that began from first to last were prepared under these settings: strings, one after the other. */
struct period { int64_t first, last; char *settings; _Bool in_use; };
static struct period *periods;
static int period_count;
static char *unnamed_settings;

/* The named statements that have been listed so far, in the memory of the query that lists them. */
struct named { struct abi_plan_source *source; struct named *next; };
static struct named *named;
static size_t named_count;

static struct abi_comm_methods *plain, methods;
static utility_hook next_utility;

/* ---- new statements; a pooled backend has its own hooks ---- */

static int is_moving_session(void) { return session_id && !is_pooled; }

static int put_message(char type, const char *body, size_t length)
{
    if (type == '1' && is_moving_session() && last_statement()) analysis_of(last_statement());
    return plain->putmessage(type, body, length);
}

static void run_utility(void *statement, const char *text, _Bool read_only, int context, void *values, void *environment,
                        void *destination, void *completion)
{
    const char *tag = is_moving_session() ? pg.GetCommandTagName(pg.CreateCommandTag(statement)) : "";
    next_utility(statement, text, read_only, context, values, environment, destination, completion);
    if (!strcmp(tag, "PREPARE") && last_statement()) analysis_of(last_statement());
    if (!strcmp(tag, "DISCARD PLANS")) outdate_analyses();
}

void start_statements(void)
{
    methods = *(plain = *pg.PqCommMethods);
    methods.putmessage = put_message;
    *pg.PqCommMethods = &methods;
    next_utility = hook_utility(run_utility);
}

/* ---- the settings under which statements are prepared ---- */

/* Returns its argument if that equals the present settings, and else a new copy of them; NULL without memory. */
static char *present_settings(char *known)
{
    char *values[PARSE_SETTINGS], *result = known, *at = known;
    size_t length = 0;
    _Bool is_same = known != NULL;
    for (int i = 0; i < PARSE_SETTINGS; i++)
    {
        values[i] = pg.ShowGUCOption(parse_settings[i], 0);
        length += strlen(values[i]) + 1;
        is_same = is_same && !strcmp(at, values[i]);
        if (is_same) at += strlen(at) + 1;
    }
    if (!is_same)
    {
        at = result = malloc(length);
        for (int i = 0; result && i < PARSE_SETTINGS; i++) at = stpcpy(at, values[i]) + 1;
    }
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
void note_analysis(void *parse_state)
{
    if (!MEMBER(void *, parse_state, COERCE_PARAM_HOOK)) return;
    if (*pg.ActivePortal || !*pg.debug_query_string || *pg.CurrentMemoryContext == *pg.MessageContext) note_preparation();
    else
    {
        char *settings = present_settings(unnamed_settings);
        if (settings != unnamed_settings) free(unnamed_settings), unnamed_settings = settings;
    }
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

/* ---- the list ---- */

static void add_parse_settings(struct abi_text *out, const char *settings)
{
    for (int i = 0; i < PARSE_SETTINGS; i++, settings += strlen(settings) + 1) add_field(out, settings);
}

/* All that equalRowTypes compares: the number of columns, then "/TYPE.MODIFIER.COLLATION.LENGTH:NAME" for each. Empty without rows. */
void describe_columns(struct abi_text *out, struct abi_plan_source *source)
{
    int *description = MEMBER(int *, source, RESULT_DESC);
    if (description) pg.appendStringInfo(out, "%d", *description);
    for (int i = 0; description && i < *description; i++)
    {
        char *column = (char *) description + ABI_ATTRIBUTE_AT(pg_major, *description, i), *name = column + ABI_ATTNAME_AT;
        pg.appendStringInfo(out, "/%u.%u.%u.%u:%s", MEMBER(uint32_t, column, ATTTYPID), MEMBER(uint32_t, column, ATTTYPMOD),
                            MEMBER(uint32_t, column, ATTCOLLATION), (unsigned) strlen(name), name);
    }
}

/*
 * A sensitive statement has "@" and the lines of its analysis before its columns. The gateway prepares it again, and compares this field.
 * If that has given another analysis, it restores the statement instead.
 */
static void add_columns(struct abi_text *out, struct abi_plan_source *source)
{
    struct abi_text text;
    struct analysis *analysis = analysis_of(source);
    pg.initStringInfo(&text);
    if (analysis->is_sensitive) pg.appendStringInfoChar(&text, '@'), describe_analysis(&text, analysis, '\n');
    describe_columns(&text, source);
    add_field(out, text.data);
    pg.pfree(text.data);
}

void begin_statements(void) { named = NULL, named_count = 0; }

void add_statement(struct abi_text *out, const char *name, const char *parameters)
{
    const struct abi_prepared *prepared = pg.FetchPreparedStatement(name, 1);
    const struct abi_raw_statement *raw = prepared->plansource->raw_parse_tree;
    const char *text = MEMBER(const char *, prepared->plansource, QUERY_STRING);
    const char *settings = settings_at(prepared->prepare_time);
    size_t length = strlen(text);
    struct named *entry = pg.palloc(sizeof *entry);
    *entry = (struct named) { prepared->plansource, named };
    named = entry, named_count++;
    if (prepared->from_sql && raw && raw->stmt_location >= 0 && (size_t) raw->stmt_location + (size_t) raw->stmt_len <= length)
    {
        text += raw->stmt_location;
        length = raw->stmt_len > 0 ? (size_t) raw->stmt_len : length - (size_t) raw->stmt_location;
    }
    add_line(out, prepared->from_sql ? 'q' : 'p', name);
    add_bytes(out, text, length);
    add_field(out, parameters);
    add_columns(out, prepared->plansource);
    if (settings) add_parse_settings(out, settings);
    else if (raw) add_line(out, 'x', "statement");
}

static int compare_addresses(const void *a, const void *b)
{
    uintptr_t left = *(const uintptr_t *) a, right = *(const uintptr_t *) b;
    return (left > right) - (left < right);
}

/*
 * PostgreSQL exports neither the unnamed statement nor its ring of saved plans, but any saved plan leads into that ring. Only prepared
 * statements have a fixed result. The ring's head is no plan, and lacks the magic number.
 */
static struct abi_plan_source *find_unnamed(void *any_kept_plan)
{
    struct abi_node *start = &MEMBER(struct abi_node, pg.SPI_plan_get_plan_sources(any_kept_plan)->elements[0], NODE);
    uintptr_t *addresses = pg.palloc(named_count * sizeof *addresses), *at = addresses;
    for (struct named *entry = named; entry; entry = entry->next) *at++ = (uintptr_t) entry->source;
    qsort(addresses, named_count, sizeof *addresses, compare_addresses);
    for (struct abi_node *node = start->next; node != start; node = node->next)
    {
        uintptr_t address = (uintptr_t) node - ABI_NODE_AT(pg_major);
        struct abi_plan_source *source = (struct abi_plan_source *) address;
        if (source->magic == ABI_CACHEDPLANSOURCE_MAGIC && MEMBER(_Bool, source, FIXED_RESULT)
            && !bsearch(&address, addresses, named_count, sizeof *addresses, compare_addresses)) return source;
    }
    return NULL;
}

void end_statements(struct abi_text *out, void *any_kept_plan)
{
    struct abi_plan_source *unnamed = find_unnamed(any_kept_plan);
    drop_unused_periods();
    if (unnamed_settings) add_line(out, 'u', NULL), add_parse_settings(out, unnamed_settings);
    if (!unnamed) return;
    add_line(out, 'U', NULL);
    for (int i = 0; i < MEMBER(int, unnamed, NUM_PARAMS); i++) pg.appendStringInfo(out, " %u", MEMBER(uint32_t *, unnamed, PARAM_TYPES)[i]);
    add_columns(out, unnamed);
}

/* ---- outdated statements ---- */

static _Noreturn void malformed(void) { raise_error(ABI_ERROR, "22023", "redoubt.session_restore has a malformed statement", NULL); }

/* The reverse of describe_columns. A type that is gone becomes one that no query returns, so that the statement can never run. */
void *read_columns(char *text)
{
    int64_t count, type, modifier, collation, length;
    void *description;
    if (!next_number(&text, &count)) return NULL;
    if ((uint64_t) count > ABI_MAX_TUPLE_ATTRIBUTES) malformed();
    description = pg.CreateTemplateTupleDesc((int) count);
    for (int16_t column = 1; column <= count; column++)
    {
        char name[ABI_NAMEDATALEN] = "";
        if (!(next_number(&text, &type) && next_number(&text, &modifier) && next_number(&text, &collation) && next_number(&text, &length))
            || *text++ != ':' || (uint64_t) length >= sizeof name || strnlen(text, sizeof name) < (size_t) length) malformed();
        memcpy(name, text, (size_t) length);
        text += length;
        if (!pg.get_typisdefined((uint32_t) type)) type = ABI_UNKNOWNOID, modifier = INT32_MIN;
        pg.TupleDescInitEntry(description, column, name, (uint32_t) type, (int32_t) modifier, 0);
        pg.TupleDescInitEntryCollation(description, column, (uint32_t) collation);
    }
    if (pg.TupleDescFinalize) pg.TupleDescFinalize(description);
    return description;
}

/* Restores an analysis from its lines: the time, the settings and the basis. Returns the columns, which follow them. */
static char *read_analysis(struct abi_plan_source *source, char *time)
{
    char *rest = time, *basis = NULL;
    for (int i = 0; i < 1 + LITERAL_SETTINGS + 1; i++) basis = strsep(&rest, "\n");
    if (!rest) malformed();
    restore_analysis(source, time, basis);
    return rest;
}

/*
 * Makes a statement as a schema change leaves it: with its old parameters and columns, and invalid. PostgreSQL analyzes it at its next use
 * and answers as if the session had stayed (RevalidateCachedQuery). It never does that for a utility command, which is thus analyzed here.
 */
void restore_statement(char *line, _Bool from_sql)
{
    char *name = next_field(&line), *text = next_field(&line), *parameters = next_field(&line), *columns = next_field(&line);
    struct abi_list *commands = columns && *name ? pg.pg_parse_query(text) : NULL;
    struct abi_raw_statement *raw;
    struct abi_plan_source *source;
    uint32_t *types;
    int count = 0;
    _Bool is_lazy;
    if (!commands || commands->length != 1) malformed();
    raw = commands->elements[0];
    if (from_sql && strcmp(pg.GetCommandTagName(pg.CreateCommandTag(raw->stmt)), "PREPARE")) malformed();
    if (from_sql) raw->stmt = ((struct abi_prepare_statement *) raw->stmt)->query;
    types = pg.palloc(strlen(parameters) * sizeof *types);
    for (int64_t type; next_number(&parameters, &type);) types[count++] = (uint32_t) type;
    if (count > UINT16_MAX) malformed();

    is_lazy = pg.stmt_requires_parse_analysis(raw);
    source = pg.CreateCachedPlan(raw, text, pg.CreateCommandTag(raw->stmt));
    pg.CompleteCachedPlan(source, is_lazy ? NULL : pg.pg_analyze_and_rewrite_fixedparams(raw, text, types, count, NULL), NULL, types, count,
                          NULL, NULL, ABI_CURSOR_OPT_PARALLEL_OK, 1);
    if (is_lazy)
    {
        void *caller = *pg.CurrentMemoryContext;
        if (*columns == '@') columns = read_analysis(source, columns + 1);
        *pg.CurrentMemoryContext = MEMBER(void *, source, CONTEXT);
        MEMBER(void *, source, RESULT_DESC) = read_columns(columns);
        *pg.CurrentMemoryContext = caller;
        MEMBER(_Bool, source, IS_VALID) = 0;
    }
    analysis_of(source);
    pg.StorePreparedStatement(name, source, from_sql);
    note_preparation();
}
