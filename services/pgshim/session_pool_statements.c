/*
 * A pooled session's prepared statements. Each is reported once, as a definition. The backend keeps a library of plan sources for
 * definitions, and a handover enters them in PostgreSQL's table of prepared statements under the session's own names.
 *
 * A definition is these strings: the text; "p", or "q LOCATION LENGTH" for a PREPARE in that text; the parameters' types; the columns;
 * the start of its transaction, if a literal may depend on that; and the values of the LITERAL_SETTINGS.
 *
 * A source from the library is analyzed at its first use, so a handover locks no table. That analysis sees the original time and settings.
 */
#define _GNU_SOURCE
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "session_pool.h"

#define NO_SLOT (-1)

/* Lives in its source's memory context, whose end tells of DEALLOCATE, Close and DISCARD alike. */
struct note
{
    struct abi_callback callback;
    struct note *older, *newer;
    struct abi_plan_source *source;
    enum { FRESH, NAMED, UNNAMED, UNBOUND } use;
    int slot, size;    /* the size is 0 for one that is too large to report */
    _Bool is_deferred; /* whether its next analysis stands in for the original one */
    int64_t began;
    char name[ABI_NAMEDATALEN], settings[];
};

static void *table;
static struct abi_node *ring; /* saved_plan_list; a new source goes to its end */
static struct note *newest, *unnamed;
static long named_count, unreported_count, reported_bytes;
static _Bool has_fresh, is_unnamed_gone;
static struct abi_text removals, scratch;

static struct slot { struct span definition; struct note *note; } *library;
static int library_size;

/* The analysis that runs under a note's time and settings. */
static struct { void *parse_state; struct note *note; int level; uint32_t subtransaction; int64_t began; } analysis;

/* ---- analysis as of the preparation ---- */

/* As the SET clauses of a function: AtEOXact_GUC takes them back, and so does an error. */
static int adopt_settings(const char *values)
{
    int level = px.NewGUCNestLevel();
    for (int i = 0; i < LITERAL_SETTINGS; i++, values += strlen(values) + 1)
        if (strcmp(pg.ShowGUCOption(parse_settings[i], 0), values))
            pg.set_config_option_ext(parse_settings[i]->name, values, ABI_PGC_USERSET, ABI_PGC_S_SESSION, pg.GetOuterUserId(),
                                     ABI_GUC_ACTION_SAVE, 1, ABI_ERROR, 0);
    return level;
}

static void set_time(int64_t began) { px.SetParallelStartTimestamps(began, pg.GetCurrentStatementStartTimestamp()); }

static void begin_analysis(void *parse_state, void *argument)
{
    struct note *note = argument;
    int count = MEMBER(int, note->source, NUM_PARAMS);
    if (count) px.setup_parse_fixed_parameters(parse_state, MEMBER(uint32_t *, note->source, PARAM_TYPES), count);
    if (!note->is_deferred || analysis.parse_state) return;
    analysis.level = adopt_settings(note->settings);
    analysis.parse_state = parse_state, analysis.note = note;
    analysis.began = px.GetCurrentTransactionStartTimestamp(), analysis.subtransaction = px.GetCurrentSubTransactionId();
    if (note->began) set_time(note->began);
}

static void leave_analysis(void)
{
    if (analysis.parse_state && analysis.began != px.GetCurrentTransactionStartTimestamp()) set_time(analysis.began);
    analysis.parse_state = analysis.note = NULL;
}

void end_analysis(void *parse_state)
{
    if (parse_state != analysis.parse_state) return;
    if (analysis.note) analysis.note->is_deferred = 0;
    leave_analysis();
    px.AtEOXact_GUC(1, analysis.level);
}

static void after_transaction(int event, void *argument)
{
    (void)argument;
    if (event == ABI_XACT_EVENT_ABORT) leave_analysis();
}

/* One that began within the analysis, as in a domain's constraint, has a higher number. */
static void after_subtransaction(int event, uint32_t own, uint32_t parent, void *argument)
{
    (void)parent, (void)argument;
    if (event == ABI_SUBXACT_EVENT_ABORT_SUB && own <= analysis.subtransaction) leave_analysis();
}

/* The session has not asked for this, so what its statements mean stays as it is. */
void drop_plans(void)
{
    for (struct note *note = newest; note; note = note->older) note->is_deferred |= MEMBER(_Bool, note->source, IS_VALID);
    px.ResetPlanCache();
}

/* ---- notes ---- */

static void unbind(struct note *note)
{
    if (note->use == NAMED) named_count--, unreported_count -= !note->size, reported_bytes -= note->size;
    if (note->use == UNNAMED) unnamed = NULL;
    note->use = UNBOUND;
}

static void forget(void *argument)
{
    struct note *note = argument;
    *(note->newer ? &note->newer->older : &newest) = note->older;
    if (note->older) note->older->newer = note->newer;
    if (note->slot != NO_SLOT) library[note->slot].note = NULL;
    if (note == analysis.note) analysis.note = NULL;
    if (note->use == NAMED && note->size) add_section(&removals, '-', note->name, (int) strlen(note->name) + 1);
    is_unnamed_gone |= note->use == UNNAMED;
    unbind(note);
}

static struct note *note_of(struct abi_plan_source *source)
{
    struct abi_callback *callback = MEMBER(struct abi_context *, source, CONTEXT)->reset_cbs;
    while (callback && callback->func != forget) callback = callback->next;
    return callback ? callback->arg : NULL;
}

static struct note *attach(struct abi_plan_source *source, struct span settings, int64_t began)
{
    void *context = MEMBER(void *, source, CONTEXT);
    struct note *note = px.MemoryContextAllocZero(context, sizeof *note + (size_t) settings.len);
    *note = (struct note) { .callback = { forget, note }, .older = newest, .source = source, .slot = NO_SLOT, .began = began };
    memcpy(note->settings, settings.data, (size_t) settings.len);
    if (newest) newest->newer = note;
    px.MemoryContextRegisterResetCallback(context, &note->callback);
    MEMBER(void *, source, PARSER_SETUP) = begin_analysis, MEMBER(void *, source, PARSER_SETUP_ARG) = note;
    return newest = note;
}

/* Whether a literal may be 'now', 'today', 'tomorrow' or 'yesterday'. A wrong yes only keeps sessions from sharing the plan. */
static int may_depend_on_time(const char *text)
{
    static const char *const words[] = { "now", "today", "tomorrow", "yesterday" };
    for (const char *at = strpbrk(text, "'$"); at && (at = strpbrk(at + 1, "nNtTyY\\"));)
    {
        if (*at == '\\') return 1;
        for (size_t i = 0; i < sizeof words / sizeof *words && !isalpha((unsigned char) at[-1]); i++)
        {
            size_t length = strlen(words[i]);
            if (!strncasecmp(at, words[i], length) && at[length] != '(' && !isalpha((unsigned char) at[length])) return 1;
        }
    }
    return 0;
}

static struct note *note_now(struct abi_plan_source *source)
{
    clear_text(&scratch);
    for (int i = 0; i < LITERAL_SETTINGS; i++) add_string(&scratch, pg.ShowGUCOption(parse_settings[i], 0));
    has_fresh = 1;
    return attach(source, span_of(&scratch),
                  may_depend_on_time(MEMBER(char *, source, QUERY_STRING)) ? px.GetCurrentTransactionStartTimestamp() : 0);
}

static struct abi_plan_source *last_source(void) { return (void *) ((char *) ring->prev - ABI_NODE_AT(pg_major)); }

/* Right after a Parse or a PREPARE. */
void note_last_statement(void)
{
    if (ring->prev != ring && MEMBER(_Bool, last_source(), FIXED_RESULT) && !note_of(last_source())) note_now(last_source());
}

static struct abi_plan_source *make_empty_source(void)
{
    struct abi_plan_source *source = pg.CreateCachedPlan(NULL, "", 0);
    pg.CompleteCachedPlan(source, NULL, NULL, NULL, 0, NULL, NULL, ABI_CURSOR_OPT_PARALLEL_OK, 1);
    return source;
}

/* PostgreSQL makes its table for the first statement. */
int begin_statement_notes(void)
{
    const char name[] = "redoubt probe";
    struct abi_plan_source *source = make_empty_source();
    pg.StorePreparedStatement(name, source, 0);
    ring = MEMBER(struct abi_node, source, NODE).next;
    table = find_table(*px.TopMemoryContext, "Prepared Queries");
    int known = table && px.hash_search(table, name, ABI_HASH_FIND, NULL) == pg.FetchPreparedStatement(name, 1);
    px.DropPreparedStatement(name, 1);
    clear_text(&removals);
    pg.RegisterXactCallback(after_transaction, NULL);
    px.RegisterSubXactCallback(after_subtransaction, NULL);
    return known;
}

/* ---- reports ---- */

static void add_definition(struct abi_text *out, struct note *note, _Bool from_sql)
{
    struct abi_plan_source *source = note->source;
    const struct abi_raw_statement *raw = source->raw_parse_tree;
    const char *value = note->settings;
    add_string(out, MEMBER(char *, source, QUERY_STRING));
    if (from_sql) pg.appendStringInfo(out, "q %d %d", raw->stmt_location > 0 ? raw->stmt_location : 0, raw->stmt_len);
    add_string(out, from_sql ? "" : "p");
    for (int i = 0; i < MEMBER(int, source, NUM_PARAMS); i++) pg.appendStringInfo(out, " %u", MEMBER(uint32_t *, source, PARAM_TYPES)[i]);
    add_string(out, "");
    describe_columns(out, source);
    add_string(out, "");
    if (note->began) pg.appendStringInfo(out, "%lld", (long long) note->began);
    add_string(out, "");
    for (int i = 0; i < LITERAL_SETTINGS; i++, value += strlen(value) + 1) add_string(out, value);
}

static int fits(struct note *note, long room) { return (long) strlen(MEMBER(char *, note->source, QUERY_STRING)) < room; }

static void enter(struct note *note, const char *name, int size)
{
    note->use = NAMED, note->size = size;
    strcpy(note->name, name);
    named_count++, unreported_count += !size, reported_bytes += size;
}

static void report_named(struct abi_text *out)
{
    struct abi_scan scan;
    px.hash_seq_init(&scan, table);
    for (struct abi_prepared *entry; (entry = px.hash_seq_search(&scan));)
    {
        struct note *note = note_of(entry->plansource);
        if (!note) note = note_now(entry->plansource);
        if (note->use != FRESH) continue;
        clear_text(&scratch);
        if (fits(note, MAX_STATE_BYTES - reported_bytes))
        {
            add_string(&scratch, entry->stmt_name);
            px.appendBinaryStringInfo(&scratch, &entry->prepare_time, sizeof entry->prepare_time);
            add_definition(&scratch, note, entry->from_sql);
            add_section(out, '+', scratch.data, scratch.len);
        }
        enter(note, entry->stmt_name, scratch.len);
    }
}

/* A new source that is not in the table is the unnamed statement. New ones are the first in the list. */
int report_statements(struct abi_text *out)
{
    struct note *fresh = NULL;
    if (removals.len) px.appendBinaryStringInfo(out, removals.data, removals.len), clear_text(&removals);
    if (px.hash_get_num_entries(table) != named_count) report_named(out);
    for (struct note *note = newest; has_fresh && note && !fresh; note = note->older) fresh = note->use == FRESH ? note : NULL;
    if (fresh || is_unnamed_gone)
    {
        clear_text(&scratch);
        if (fresh && fits(fresh, MAX_STATE_BYTES)) add_definition(&scratch, fresh, 0);
        if (fresh) unnamed = fresh, fresh->use = UNNAMED, fresh->size = scratch.len;
        add_section(out, 'U', scratch.data, scratch.len);
    }
    has_fresh = is_unnamed_gone = 0;
    return unreported_count || (unnamed && !unnamed->size);
}

/* ---- handovers ---- */

/* NULL for an empty query. What precedes a PREPARE is blanked, so that positions in errors stay the same. */
static struct abi_raw_statement *parse(const char *text, char *place, const char *settings)
{
    int64_t location = 0, length = 0;
    size_t size = strlen(text);
    char *own = memcpy(pg.palloc(size + 1), text, size + 1);
    _Bool from_sql = *place == 'q';
    if (from_sql && !(next_number(&place, &location) && next_number(&place, &length))) refuse_malformed();
    if ((uint64_t) location > size || (uint64_t) length > size - (size_t) location) refuse_malformed();
    memset(own, ' ', (size_t) location);
    if (length) own[location + length] = 0;
    int level = adopt_settings(settings);
    struct abi_list *commands = pg.pg_parse_query(own);
    px.AtEOXact_GUC(1, level);
    if (!commands && !from_sql) return NULL;
    if (!commands || commands->length != 1) refuse_malformed();
    struct abi_raw_statement *raw = commands->elements[0];
    if (!from_sql) return raw;
    if (strcmp(pg.GetCommandTagName(pg.CreateCommandTag(raw->stmt)), "PREPARE")) refuse_malformed();
    raw->stmt = ((struct abi_prepare_statement *) raw->stmt)->query, raw->stmt_location = (int) location, raw->stmt_len = (int) length;
    return raw;
}

/*
 * Turns the source of an empty query into a statement as an invalidation leaves it, with its old parameters and columns. PostgreSQL never
 * analyzes a utility command again, and analyzing one here looks nothing up.
 */
static struct note *fill(struct abi_plan_source *source, struct span definition)
{
    char *text = take_string(&definition), *place = take_string(&definition), *parameters = take_string(&definition);
    char *columns = take_string(&definition), *time = take_string(&definition);
    struct span settings = definition;
    int64_t began = 0;
    int count = 0;
    for (int i = 0; i < LITERAL_SETTINGS; i++) take_string(&definition);
    next_number(&time, &began);
    struct abi_raw_statement *raw = parse(text, place, settings.data);
    void *caller = *pg.CurrentMemoryContext, *context = *pg.CurrentMemoryContext = MEMBER(void *, source, CONTEXT);
    uint32_t *types = pg.palloc(strlen(parameters) * sizeof *types);
    for (int64_t type; next_number(&parameters, &type);) types[count++] = (uint32_t) type;
    MEMBER(char *, source, QUERY_STRING) = text = px.MemoryContextStrdup(context, text);
    MEMBER(uint32_t *, source, PARAM_TYPES) = count ? types : NULL, MEMBER(int, source, NUM_PARAMS) = count;
    if (raw)
    {
        source->raw_parse_tree = px.copyObjectImpl(raw);
        MEMBER(int, source, COMMAND_TAG) = pg.CreateCommandTag(raw->stmt);
        MEMBER(void *, source, RESULT_DESC) = read_columns(columns);
        if (pg.stmt_requires_parse_analysis(raw)) MEMBER(_Bool, source, IS_VALID) = 0;
        else MEMBER(void *, source, QUERY_LIST) = pg.pg_analyze_and_rewrite_fixedparams(px.copyObjectImpl(raw), text, types, count, NULL);
    }
    *pg.CurrentMemoryContext = caller;
    struct note *note = attach(source, settings, began);
    note->use = UNBOUND, note->is_deferred = 1;
    return note;
}

/* The gateway closes or replaces the unnamed statement next. */
void unbind_statements(void)
{
    struct abi_scan scan;
    if (unnamed) unbind(unnamed);
    if (!named_count) return;
    px.hash_seq_init(&scan, table);
    for (struct abi_prepared *entry; (entry = px.hash_seq_search(&scan));)
    {
        struct note *note = note_of(entry->plansource);
        unbind(note);
        if (note->slot == NO_SLOT) px.DropCachedPlan(note->source);
        px.hash_search(table, entry->stmt_name, ABI_HASH_REMOVE, NULL);
    }
}

void clear_library(void)
{
    if (named_count) refuse_malformed();
    for (; library_size; library_size--)
    {
        struct slot *slot = &library[library_size - 1];
        if (slot->note) px.DropCachedPlan(slot->note->source);
        pg.pfree(slot->definition.data);
    }
}

void add_to_library(struct span definition)
{
    struct slot *larger = realloc(library, ((size_t) library_size + 1) * sizeof *library);
    if (!larger) raise_error(ABI_ERROR, "53200", "out of memory", NULL);
    char *copy = memcpy(px.MemoryContextAllocZero(*px.TopMemoryContext, (size_t) definition.len), definition.data, (size_t) definition.len);
    (library = larger)[library_size++] = (struct slot) { { copy, definition.len }, NULL };
}

/* A slot, a name and the time of the preparation. A second name for one slot gets a source of its own. */
void bind_statement(struct span binding)
{
    int number;
    _Bool found;
    memcpy(&number, take_bytes(&binding, sizeof number), sizeof number);
    char *name = take_string(&binding), *time = take_bytes(&binding, sizeof(int64_t));
    if (number < 0 || number >= library_size || !*name || strlen(name) >= ABI_NAMEDATALEN) refuse_malformed();
    struct slot *slot = &library[number];
    struct note *note = slot->note;
    if (!note || note->use != UNBOUND)
    {
        need_transaction();
        note = fill(make_empty_source(), slot->definition);
        px.SaveCachedPlan(note->source);
        if (!slot->note) slot->note = note, note->slot = number;
    }
    note->is_deferred = !MEMBER(_Bool, note->source, IS_VALID);
    struct abi_prepared *entry = px.hash_search(table, name, ABI_HASH_ENTER, &found);
    if (found) refuse_malformed();
    entry->plansource = note->source, entry->from_sql = slot->definition.data[strlen(slot->definition.data) + 1] == 'q';
    memcpy(&entry->prepare_time, time, sizeof entry->prepare_time);
    enter(note, name, slot->definition.len);
}

/* PostgreSQL's pointer to the unnamed statement is private, so the gateway has just parsed an empty one. */
void fill_unnamed(struct span definition)
{
    struct abi_plan_source *source = last_source();
    if (source->raw_parse_tree || note_of(source) || px.hash_get_num_entries(table) != named_count) refuse_malformed();
    unnamed = fill(source, definition);
    unnamed->use = UNNAMED, unnamed->size = definition.len;
}
