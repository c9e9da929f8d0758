/*
 * PostgreSQL gives a prepared statement's literals their values when it analyzes the statement, and keeps those until the analysis is
 * invalid. A backend that takes a statement over must analyze it anyway. That analysis is deferred: it runs under the time and the settings
 * of the session's last one, unless the basis of that one (basis.c) has changed.
 *
 * Only a statement with a sensitive literal (literals.c) has a basis. For any other, the time and the settings decide nothing.
 */
#include <string.h>

#include "statements.h"

/* What decides the meaning of a statement's text when it is parsed. The gateway has the same list (ParseSettings.cs). */
static const char *const parse_setting_names[PARSE_SETTINGS] = {
    "standard_conforming_strings", "backslash_quote", "array_nulls", "transform_null_equals", "xmloption", "DateStyle", "IntervalStyle",
    "TimeZone", "timezone_abbreviations", "lc_monetary", "search_path", "session_authorization", "role", "client_encoding",
};
#define LEXER_SETTINGS 2 /* the first ones: a later analysis does not read the text again */
struct abi_setting *parse_settings[PARSE_SETTINGS];

/* PostgreSQL's variables and functions that only this file uses, by their own names. */
static struct
{
    int (*NewGUCNestLevel)(void);
    uint32_t (*GetCurrentSubTransactionId)(void);
    void (*setup_parse_fixed_parameters)(void *parse_state, const uint32_t *types, int count);
} pa;

static struct abi_node *ring; /* saved_plan_list; a new source goes to its end */
static _Bool was_sensitive;   /* the analysis that ended last */

/* The outermost analysis of a prepared statement that is under way. A deferred one has a GUC nesting level for its settings. */
static struct { void *parse_state; struct analysis *analysis; int level; uint32_t subtransaction; int64_t began; } running;

static const char *next_string(const char *string) { return string + strlen(string) + 1; }

static void *allocate(struct abi_plan_source *source, size_t size)
{
    return pg.MemoryContextAllocZero(MEMBER(void *, source, CONTEXT), size);
}

static void keep_basis(struct analysis *analysis, const char *basis)
{
    char *copy = basis ? strcpy(allocate(analysis->source, strlen(basis) + 1), basis) : NULL;
    if (analysis->basis) pg.pfree(analysis->basis);
    analysis->basis = copy;
}

/* Stores the analysis's settings: the first given_count from the given strings, and the others from the present values. */
static void keep_settings(struct analysis *analysis, const char *given, int given_count)
{
    const char *values[LITERAL_SETTINGS];
    size_t length = 0;
    for (int i = 0; i < LITERAL_SETTINGS; i++)
    {
        values[i] = i < given_count ? given : pg.ShowGUCOption(parse_settings[i], 0);
        length += strlen(values[i]) + 1;
        if (i < given_count) given = next_string(given);
    }
    char *copy = allocate(analysis->source, length), *at = copy;
    for (int i = 0; i < LITERAL_SETTINGS; i++)
    {
        at = stpcpy(at, values[i]) + 1;
        if (i >= given_count) pg.pfree((void *) values[i]);
    }
    if (analysis->settings) pg.pfree(analysis->settings);
    analysis->settings = copy;
}

static void make_sensitive(struct analysis *analysis)
{
    const char *text = MEMBER(char *, analysis->source, QUERY_STRING);
    analysis->is_sensitive = 1, analysis->began = may_depend_on_time(text) ? pg.GetCurrentTransactionStartTimestamp() : 0;
}

void outdate_analysis(struct analysis *analysis)
{
    analysis->is_deferred = 0;
    if (!analysis->is_sensitive) return;
    keep_basis(analysis, NULL);
    if (analysis->on_change) analysis->on_change(analysis->source);
}

/* Gives the analysis the present time and settings, because the session's own backend would have analyzed the statement again now. */
static void renew(struct analysis *analysis)
{
    make_sensitive(analysis);
    keep_settings(analysis, analysis->settings, LEXER_SETTINGS);
    outdate_analysis(analysis);
}

/* ---- later analyses ---- */

int adopt_settings(const char *values)
{
    int level = pa.NewGUCNestLevel();
    for (int i = 0; i < LITERAL_SETTINGS; i++, values = next_string(values))
        if (strcmp(pg.ShowGUCOption(parse_settings[i], 0), values))
            pg.set_config_option_ext(parse_settings[i]->name, values, ABI_PGC_USERSET, ABI_PGC_S_SESSION, pg.GetOuterUserId(),
                                     ABI_GUC_ACTION_SAVE, 1, ABI_ERROR, 0);
    return level;
}

static void set_time(int64_t began) { pg.SetParallelStartTimestamps(began, pg.GetCurrentStatementStartTimestamp()); }

/*
 * The statement's parser setup hook, which runs when PostgreSQL analyzes it again. Another analysis can begin within this one, as in a
 * domain's constraint. That inner one is never deferred.
 */
static void begin_analysis(void *parse_state, void *argument)
{
    struct analysis *analysis = argument;
    int count = MEMBER(int, analysis->source, NUM_PARAMS);
    if (count) pa.setup_parse_fixed_parameters(parse_state, MEMBER(uint32_t *, analysis->source, PARAM_TYPES), count);
    if (running.parse_state) return renew(analysis);
    _Bool is_kept = analysis->is_deferred && analysis->basis && basis_holds(analysis->basis);
    if (!is_kept && analysis->is_sensitive) renew(analysis);
    running.level = is_kept ? adopt_settings(analysis->settings) : 0;
    running.parse_state = parse_state, running.analysis = analysis;
    running.began = pg.GetCurrentTransactionStartTimestamp(), running.subtransaction = pa.GetCurrentSubTransactionId();
    if (is_kept && analysis->began) set_time(analysis->began);
}

static void leave_analysis(void)
{
    if (running.parse_state && running.began != pg.GetCurrentTransactionStartTimestamp()) set_time(running.began);
    running.parse_state = running.analysis = NULL;
}

/* A literal becomes sensitive when its column's type changes, or when the search path leads to another table. */
void end_analysis(void *parse_state)
{
    struct analysis *analysis = running.analysis;
    was_sensitive = had_sensitive_literal(parse_state);
    if (parse_state != running.parse_state) return;
    leave_analysis();
    if (running.level) pg.AtEOXact_GUC(1, running.level);
    analysis->is_deferred = 0;
    if (was_sensitive && !analysis->is_sensitive) renew(analysis);
}

static void after_transaction(int event, void *argument)
{
    (void)argument;
    if (event == ABI_XACT_EVENT_ABORT) leave_analysis();
}

/*
 * Only the abort of an enclosing subtransaction ends the analysis. One that began within it, as in a domain's constraint, has a higher
 * number.
 */
static void after_subtransaction(int event, uint32_t own, uint32_t parent, void *argument)
{
    (void)parent, (void)argument;
    if (event == ABI_SUBXACT_EVENT_ABORT_SUB && own <= running.subtransaction) leave_analysis();
}

/* ---- statements ---- */

static struct analysis *attach(struct abi_plan_source *source, const char *settings, int count)
{
    struct analysis *analysis = allocate(source, sizeof *analysis);
    analysis->source = source;
    keep_settings(analysis, settings, count);
    MEMBER(void *, source, PARSER_SETUP) = begin_analysis, MEMBER(void *, source, PARSER_SETUP_ARG) = analysis;
    return analysis;
}

struct analysis *analysis_of(struct abi_plan_source *source)
{
    if (MEMBER(void *, source, PARSER_SETUP) == begin_analysis) return MEMBER(void *, source, PARSER_SETUP_ARG);
    struct analysis *analysis = attach(source, NULL, 0);
    _Bool can_be_repeated = MEMBER(struct abi_analysis, source, QUERY_LIST).search_path != NULL;
    if (can_be_repeated && (was_sensitive || may_compare_null(MEMBER(char *, source, QUERY_STRING)))) make_sensitive(analysis);
    return analysis;
}

static struct abi_plan_source *source_at(struct abi_node *node) { return (void *) ((char *) node - ABI_NODE_AT(pg_major)); }

/* The newest saved plan source, if it is a prepared statement's. Only those have a fixed result. */
struct abi_plan_source *last_statement(void)
{
    return ring->prev != ring && MEMBER(_Bool, source_at(ring->prev), FIXED_RESULT) ? source_at(ring->prev) : NULL;
}

void outdate_analyses(void)
{
    for (struct abi_node *node = ring->next; node != ring; node = node->next)
        if (MEMBER(_Bool, source_at(node), FIXED_RESULT)) outdate_analysis(analysis_of(source_at(node)));
}

void describe_analysis(struct abi_text *out, struct analysis *analysis, char end)
{
    const char *value = analysis->settings;
    if (analysis->is_sensitive && !analysis->is_deferred) keep_basis(analysis, take_basis(analysis->source));
    if (analysis->began) pg.appendStringInfo(out, "%lld", (long long) analysis->began);
    pg.appendStringInfoChar(out, end);
    for (int i = 0; i < LITERAL_SETTINGS; i++, value = next_string(value))
        pg.appendStringInfoString(out, value), pg.appendStringInfoChar(out, end);
    pg.appendStringInfoString(out, analysis->basis ? analysis->basis : "");
    pg.appendStringInfoChar(out, end);
}

struct analysis *restore_analysis(struct abi_plan_source *source, char *time, const char *basis)
{
    struct analysis *analysis = attach(source, next_string(time), LITERAL_SETTINGS);
    next_number(&time, &analysis->began);
    analysis->is_deferred = 1, analysis->is_sensitive = *basis != 0;
    if (*basis) keep_basis(analysis, basis);
    return analysis;
}

#define FIND(name) check_symbol(SESSION_MOVES, &pa.name, #name)

/* Finds the head of the ring of saved plans. The postmaster has no saved plan, so the head is the neighbour of a probe. */
int start_analyses(void)
{
    for (int i = 0; i < PARSE_SETTINGS; i++)
        if (!(parse_settings[i] = pg.find_option(parse_setting_names[i], 0, 1, 0)))
            return check_that(SESSION_MOVES, 0, "list of parameters");
    if (!(FIND(NewGUCNestLevel) && FIND(GetCurrentSubTransactionId) && FIND(setup_parse_fixed_parameters) && start_bases()
          && start_literals())) return 0;
    struct abi_plan_source *probe = pg.CreateCachedPlan(NULL, "", 0);
    pg.CompleteCachedPlan(probe, NULL, NULL, NULL, 0, NULL, NULL, 0, 1);
    pg.SaveCachedPlan(probe);
    ring = MEMBER(struct abi_node, probe, NODE).next;
    pg.DropCachedPlan(probe);
    pg.RegisterXactCallback(after_transaction, NULL);
    pg.RegisterSubXactCallback(after_subtransaction, NULL);
    return 1;
}
