/*
 * A pooled session's prepared statements. Each is reported once, as a definition, from which any backend can make it again
 * (library.c).
 *
 * A definition is these strings: the text; "p", or "q LOCATION LENGTH" for a PREPARE in that text; the parameters' types; the columns;
 * and its last analysis (statements/analysis.c).
 *
 * A source from the library is analyzed at its first use, so a handover locks no table.
 */
#include <string.h>

#include "notes.h"

struct notes notes;

/* The named statements that were too large to report. */
static long unreported_count;

/* What the next report must cover: new sources, the loss of the unnamed statement, and the sections of deallocated statements. */
static _Bool has_fresh, is_unnamed_gone;
static struct abi_text removals, scratch;

/* ---- analyses ---- */

/* Takes a note out of the library, and has the next report say that its statement is gone. */
static void withdraw(struct note *note)
{
    if (note->place) *note->place = NULL;
    note->place = NULL;
    if (note->use == NAMED && note->size) report_removal(note->name);
    is_unnamed_gone |= note->use == UNNAMED;
    unbind_note(note);
}

/* Called when a statement's analysis has changed. It is reported as a new statement, and other sessions no longer get its source. */
static void redefine(struct abi_plan_source *source)
{
    struct note *note = note_of(source);
    withdraw(note);
    note->use = FRESH;
    has_fresh = 1;
}

/*
 * Drops all cached plans. The session has not asked for that, so its statements must keep their meaning: their next analysis is deferred
 * (statements/analysis.c). A sensitive analysis without a basis could not be repeated. It is the session's own, so it stays valid, and
 * loses only its plan.
 */
void drop_plans(void)
{
    for (struct note *note = notes.newest; note; note = note->older) note->was_valid = MEMBER(_Bool, note->source, IS_VALID);
    px.ResetPlanCache();
    for (struct note *note = notes.newest; note; note = note->older)
    {
        if (note->analysis->is_sensitive && !note->analysis->basis) MEMBER(_Bool, note->source, IS_VALID) = note->was_valid;
        else note->analysis->is_deferred |= note->was_valid;
    }
}

void outdate_statements(void)
{
    for (struct note *note = notes.newest; note; note = note->older)
        if (note->use == NAMED || note->use == UNNAMED) outdate_analysis(note->analysis);
}

/* ---- notes ---- */

void unbind_note(struct note *note)
{
    if (note->use == NAMED)
    {
        notes.named_count--;
        unreported_count -= !note->size;
        notes.reported_bytes -= note->size;
    }
    if (note->use == UNNAMED) notes.unnamed = NULL;
    note->use = UNBOUND;
}

void report_removal(const char *name) { add_section(&removals, '-', name, (int) strlen(name) + 1); }

/* The reset callback of a source's memory context, which runs when PostgreSQL drops the source. */
static void forget(void *argument)
{
    struct note *note = argument;
    if (note->newer) note->newer->older = note->older;
    else notes.newest = note->older;
    if (note->older) note->older->newer = note->newer;
    notes.count--;
    withdraw(note);
}

struct note *note_of(struct abi_plan_source *source)
{
    struct abi_callback *callback = MEMBER(struct abi_context *, source, CONTEXT)->reset_cbs;
    while (callback && callback->func != forget) callback = callback->next;
    return callback ? callback->arg : NULL;
}

static struct note *attach(struct analysis *analysis)
{
    void *context = MEMBER(void *, analysis->source, CONTEXT);
    struct note *note = pg.MemoryContextAllocZero(context, sizeof *note);
    *note = (struct note) { .callback = { forget, note }, .older = notes.newest, .source = analysis->source, .analysis = analysis };
    if (notes.newest) notes.newest->newer = note;
    pg.MemoryContextRegisterResetCallback(context, &note->callback);
    analysis->on_change = redefine;
    notes.count++;
    return notes.newest = note;
}

static struct note *note_now(struct abi_plan_source *source)
{
    has_fresh = 1;
    return attach(analysis_of(source));
}

/* Call it right after a Parse or a PREPARE. */
void note_last_statement(void)
{
    if (last_statement() && !note_of(last_statement())) note_now(last_statement());
}

static struct abi_plan_source *make_empty_source(void)
{
    struct abi_plan_source *source = pg.CreateCachedPlan(NULL, "", 0);
    pg.CompleteCachedPlan(source, NULL, NULL, NULL, 0, NULL, NULL, ABI_CURSOR_OPT_PARALLEL_OK, 1);
    return source;
}

/* Finds PostgreSQL's table of statements. That is made only for the first statement, so a dummy one is stored and dropped. */
int begin_statement_notes(void)
{
    const char name[] = "redoubt probe";
    struct abi_plan_source *source = make_empty_source();
    pg.StorePreparedStatement(name, source, 0);
    notes.table = find_table(*px.TopMemoryContext, "Prepared Queries");
    int known = notes.table && px.hash_search(notes.table, name, ABI_HASH_FIND, NULL) == pg.FetchPreparedStatement(name, 1);
    px.DropPreparedStatement(name, 1);
    clear_text(&removals);
    return known;
}

/* ---- reports ---- */

static void add_definition(struct abi_text *out, struct note *note, _Bool from_sql)
{
    struct abi_plan_source *source = note->source;
    const struct abi_raw_statement *raw = source->raw_parse_tree;
    add_string(out, MEMBER(char *, source, QUERY_STRING));
    if (from_sql) pg.appendStringInfo(out, "q %d %d", raw->stmt_location > 0 ? raw->stmt_location : 0, raw->stmt_len);
    add_string(out, from_sql ? "" : "p");
    for (int i = 0; i < MEMBER(int, source, NUM_PARAMS); i++) pg.appendStringInfo(out, " %u", MEMBER(uint32_t *, source, PARAM_TYPES)[i]);
    add_string(out, "");
    describe_columns(out, source);
    add_string(out, "");
    if (note->analysis->is_sensitive) need_transaction();
    describe_analysis(out, note->analysis, 0);
}

static int fits(struct note *note, long max_bytes) { return (long) strlen(MEMBER(char *, note->source, QUERY_STRING)) < max_bytes; }

void enter_note(struct note *note, const char *name, int size)
{
    note->use = NAMED;
    note->size = size;
    strcpy(note->name, name);
    notes.named_count++;
    unreported_count += !size;
    notes.reported_bytes += size;
}

static void report_named(struct abi_text *out)
{
    FOR_EACH_ENTRY(struct abi_prepared, entry, notes.table)
    {
        struct note *note = note_of(entry->plansource);
        if (!note) note = note_now(entry->plansource);
        if (note->use != FRESH) continue;
        clear_text(&scratch);
        if (fits(note, MAX_STATE_BYTES - notes.reported_bytes))
        {
            add_string(&scratch, entry->stmt_name);
            pg.appendBinaryStringInfo(&scratch, &entry->prepare_time, sizeof entry->prepare_time);
            add_definition(&scratch, note, entry->from_sql);
            add_section(out, '+', scratch.data, scratch.len);
        }
        enter_note(note, entry->stmt_name, scratch.len);
    }
}

static struct note *newest_fresh(void)
{
    struct note *note = has_fresh ? notes.newest : NULL;
    while (note && note->use != FRESH) note = note->older;
    return note;
}

int report_statements(struct abi_text *out)
{
    if (removals.len)
    {
        pg.appendBinaryStringInfo(out, removals.data, removals.len);
        clear_text(&removals);
    }
    if (px.hash_get_num_entries(notes.table) != notes.named_count) report_named(out);

    /* A source that is still fresh is not in PostgreSQL's table, so it is the unnamed statement. */
    struct note *unnamed = newest_fresh();
    if (unnamed)
    {
        clear_text(&scratch);
        if (fits(unnamed, MAX_STATE_BYTES)) add_definition(&scratch, unnamed, 0);
        unnamed->use = UNNAMED;
        unnamed->size = scratch.len;
        notes.unnamed = unnamed;
        add_section(out, 'U', scratch.data, scratch.len);
    }
    else if (is_unnamed_gone) add_section(out, 'U', NULL, 0);
    has_fresh = is_unnamed_gone = 0;
    return unreported_count || (notes.unnamed && !notes.unnamed->size);
}

/* ---- handovers ---- */

/*
 * Parses a definition's text; NULL for an empty query. `place` is the definition's second string. What precedes a PREPARE is blanked, so
 * that positions in errors stay the same.
 */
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

    /* The text was accepted once, under the client_encoding of that time, so the present encoding must not refuse its backslashes. */
    if (strchr(text, '\\'))
        pg.set_config_option_ext("backslash_quote", "on", ABI_PGC_USERSET, ABI_PGC_S_SESSION, pg.GetOuterUserId(), ABI_GUC_ACTION_SAVE, 1,
                                 ABI_ERROR, 0);
    struct abi_list *commands = pg.pg_parse_query(own);
    pg.AtEOXact_GUC(1, level);
    if (!commands && !from_sql) return NULL;
    if (!commands || commands->length != 1) refuse_malformed();
    struct abi_raw_statement *raw = commands->elements[0];
    if (!from_sql) return raw;
    if (strcmp(pg.GetCommandTagName(pg.CreateCommandTag(raw->stmt)), "PREPARE")) refuse_malformed();
    raw->stmt = ((struct abi_prepare_statement *) raw->stmt)->query;
    raw->stmt_location = (int) location;
    raw->stmt_len = (int) length;
    return raw;
}

/*
 * Turns the source of an empty query into the defined statement, in the state that an invalidation leaves: with its old parameters and
 * columns, to be analyzed at its next use. PostgreSQL never analyzes a utility command again, so that is analyzed here, which looks nothing
 * up. A failed transaction cannot look up the columns' types, but it only asks whether there are columns; complete_columns adds them later.
 */
static struct note *fill(struct abi_plan_source *source, struct span definition)
{
    char *text = take_string(&definition), *place = take_string(&definition), *parameters = take_string(&definition);
    char *columns = take_string(&definition), *time = take_string(&definition);
    char *settings = definition.data;
    int count = 0, lacks_columns = *columns && px.IsAbortedTransactionBlockState();
    for (int i = 0; i < LITERAL_SETTINGS; i++) take_string(&definition);
    struct abi_raw_statement *raw = parse(text, place, settings);

    /* What the source points to must live as long as it does. */
    void *caller = *pg.CurrentMemoryContext, *context = MEMBER(void *, source, CONTEXT);
    *pg.CurrentMemoryContext = context;
    uint32_t *types = pg.palloc(strlen(parameters) * sizeof *types);
    for (int64_t type; next_number(&parameters, &type);) types[count++] = (uint32_t) type;
    MEMBER(char *, source, QUERY_STRING) = text = px.MemoryContextStrdup(context, text);
    MEMBER(uint32_t *, source, PARAM_TYPES) = count ? types : NULL;
    MEMBER(int, source, NUM_PARAMS) = count;
    if (raw)
    {
        source->raw_parse_tree = px.copyObjectImpl(raw);
        MEMBER(int, source, COMMAND_TAG) = pg.CreateCommandTag(raw->stmt);
        MEMBER(void *, source, RESULT_DESC) = lacks_columns ? pg.CreateTemplateTupleDesc(0) : read_columns(columns);
        if (pg.stmt_requires_parse_analysis(raw)) MEMBER(_Bool, source, IS_VALID) = 0;
        else MEMBER(void *, source, QUERY_LIST) = pg.pg_analyze_and_rewrite_fixedparams(px.copyObjectImpl(raw), text, types, count, NULL);
    }
    *pg.CurrentMemoryContext = caller;

    /* A definition from a backend of release 0.4.0 has no basis. */
    const char *basis = definition.len ? take_string(&definition) : "";
    struct note *note = attach(restore_analysis(source, time, basis));
    note->use = UNBOUND;
    if (lacks_columns) note->columns = px.MemoryContextStrdup(context, columns);
    notes.may_lack_columns |= lacks_columns;
    return note;
}

struct note *make_note(struct span definition)
{
    struct note *note = fill(make_empty_source(), definition);
    pg.SaveCachedPlan(note->source);
    return note;
}

void complete_columns(void)
{
    void *caller = *pg.CurrentMemoryContext;
    for (struct note *note = notes.newest; note; note = note->older)
    {
        *pg.CurrentMemoryContext = MEMBER(void *, note->source, CONTEXT);
        if (note->columns) MEMBER(void *, note->source, RESULT_DESC) = read_columns(note->columns), note->columns = NULL;
    }
    *pg.CurrentMemoryContext = caller;
    notes.may_lack_columns = 0;
}

/* PostgreSQL's pointer to the unnamed statement is private, so the gateway has just parsed an empty one. */
void fill_unnamed(struct span definition)
{
    struct abi_plan_source *source = last_statement();
    if (!source || source->raw_parse_tree || note_of(source) || px.hash_get_num_entries(notes.table) != notes.named_count)
        refuse_malformed();
    notes.unnamed = fill(source, definition);
    notes.unnamed->use = UNNAMED, notes.unnamed->size = definition.len;
}
