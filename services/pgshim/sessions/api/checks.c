/*
 * Compares the layouts that sessions/ relies on with objects that PostgreSQL's own functions make. It runs once, in the postmaster, where
 * no catalog can be read. A pointer is followed only after the members around it have been found in their places.
 */
#include <string.h>

#include "api.h"

#define PID_FUNCTION 2026 /* pg_backend_pid in pg_proc.dat */
#define TEXT_TYPE 25
#define DEFAULT_COLLATION 100
#define MODIFIER 77

/* PostgreSQL's variables and functions that only the checks use. */
static struct
{
    const char **GucContext_Names, **GucSource_Names, **config_type_names;
    int *work_mem;
    uint16_t *fmgr_builtin_oid_index;
    abi_function pg_backend_pid;
    struct abi_list *(*raw_parser)(const char *text, int mode);
    void *(*make_parsestate)(void *parent);
    void (*setup_parse_variable_parameters)(void *parse_state, uint32_t **types, int *count);
    void (*TupleDescInitBuiltinEntry)(void *description, int16_t column, const char *name, uint32_t type, int32_t modifier, int dimensions);
} probe;

#define FIND(name) check_symbol(SESSION_MOVES, &probe.name, #name)
#define IS_NAMED(names, value, name) (!strcmp(probe.names[ABI_##value], name))

static int knows_setting_constants(void)
{
    return IS_NAMED(GucContext_Names, PGC_INTERNAL, "internal") && IS_NAMED(GucContext_Names, PGC_BACKEND, "backend")
        && IS_NAMED(GucContext_Names, PGC_SUSET, "superuser") && IS_NAMED(GucContext_Names, PGC_USERSET, "user")
        && IS_NAMED(GucSource_Names, PGC_S_DEFAULT, "default") && IS_NAMED(GucSource_Names, PGC_S_GLOBAL, "global")
        && IS_NAMED(GucSource_Names, PGC_S_CLIENT, "client") && IS_NAMED(GucSource_Names, PGC_S_SESSION, "session")
        && IS_NAMED(config_type_names, PGC_BOOL, "bool") && IS_NAMED(config_type_names, PGC_INT, "integer")
        && IS_NAMED(config_type_names, PGC_REAL, "real") && IS_NAMED(config_type_names, PGC_STRING, "string")
        && IS_NAMED(config_type_names, PGC_ENUM, "enum");
}

static int knows_settings(void)
{
    const int flags = ABI_GUC_NO_SHOW_ALL | ABI_GUC_NO_RESET | ABI_GUC_NO_RESET_ALL | ABI_GUC_NOT_IN_SAMPLE | ABI_GUC_DISALLOW_IN_FILE;
    struct abi_setting *seed = pg.find_option("seed", 0, 1, 0), *memory = pg.find_option("work_mem", 0, 1, 0);
    struct abi_setting *folder = pg.find_option("data_directory", 0, 1, 0);
    return seed && memory && folder && seed->context == ABI_PGC_USERSET && seed->vartype == ABI_PGC_REAL && seed->flags == flags
        && folder->source == ABI_PGC_S_OVERRIDE && folder->reset_source == ABI_PGC_S_OVERRIDE
        && value_of(memory)->variable == probe.work_mem
        && value_of(seed)->min == -1 && value_of(seed)->max == 1 && value_of(seed)->check_hook;
}

static int knows_builtins(void)
{
    const struct abi_builtin *builtin = &pg.fmgr_builtins[probe.fmgr_builtin_oid_index[PID_FUNCTION]];
    return builtin->foid == PID_FUNCTION && builtin->func == probe.pg_backend_pid && !strcmp(builtin->funcName, "pg_backend_pid");
}

static int knows_text(void)
{
    struct { struct abi_text text; uint64_t after[4]; } buffer = { 0 };
    pg.initStringInfo(&buffer.text);
    pg.appendStringInfoString(&buffer.text, "four");
    return buffer.text.len == 4 && !strcmp(buffer.text.data, "four");
}

/* Parses two commands, and checks their positions. A node begins with its type, so the query of PREPARE must begin as the SELECT does. */
static int knows_statements(void)
{
    const struct abi_list *commands = probe.raw_parser("SELECT;PREPARE p AS SELECT;", 0);
    const struct abi_raw_statement *select, *prepare;
    const int *query;
    if (commands->length != 2) return 0;
    select = commands->elements[0], prepare = commands->elements[1];
    if (prepare->stmt_location != (int) strlen("SELECT;") || prepare->stmt_len != (int) strlen("PREPARE p AS SELECT")) return 0;
    query = ((struct abi_prepare_statement *) prepare->stmt)->query;
    return query && *query == *(int *) select->stmt;
}

/* setup_parse_variable_parameters sets three adjacent pointers, of which p_coerce_param_hook is the middle one. */
static int knows_parse_state(void)
{
    void *state = probe.make_parsestate(NULL), **hook = &MEMBER(void *, state, COERCE_PARAM_HOOK);
    uint32_t *types = NULL;
    int count = 0;
    if (hook[-1] || hook[0] || hook[1]) return 0;
    probe.setup_parse_variable_parameters(state, &types, &count);
    return hook[-1] && hook[0] && hook[1];
}

/* Checks the members of CachedPlanSource on an empty query. Once saved, it is alone in PostgreSQL's ring of saved plans. */
static int knows_plans(void)
{
    uint32_t types[] = { TEXT_TYPE, ABI_UNKNOWNOID };
    struct abi_plan_source *source = pg.CreateCachedPlan(NULL, ";", 0);
    struct abi_node *node = &MEMBER(struct abi_node, source, NODE);
    int known = source->magic == ABI_CACHEDPLANSOURCE_MAGIC && MEMBER(void *, source, CONTEXT) == pg.GetMemoryChunkContext(source)
        && !MEMBER(_Bool, source, IS_VALID) && !MEMBER(_Bool, source, FIXED_RESULT) && !node->next;
    pg.CompleteCachedPlan(source, NULL, NULL, types, 2, NULL, NULL, 0, 1);
    pg.SaveCachedPlan(source);
    known = known && MEMBER(_Bool, source, IS_VALID) && MEMBER(_Bool, source, FIXED_RESULT) && node->next && node->next == node->prev
        && MEMBER(int, source, NUM_PARAMS) == 2 && !MEMBER(void *, source, RESULT_DESC) && !source->raw_parse_tree
        && MEMBER(void *, source, PARAM_TYPES) && !memcmp(MEMBER(void *, source, PARAM_TYPES), types, sizeof types)
        && MEMBER(char *, source, QUERY_STRING) && !strcmp(MEMBER(char *, source, QUERY_STRING), ";");
    pg.DropCachedPlan(source);
    return known;
}

/* Checks the second column of a tuple descriptor, and that a slot's array of nulls follows its array of values. */
static int knows_rows(void)
{
    void *description = pg.CreateTemplateTupleDesc(2);
    char *column = (char *) description + ABI_ATTRIBUTE_AT(pg_major, 2, 1);
    struct abi_slot *slot;
    probe.TupleDescInitBuiltinEntry(description, 1, "first", TEXT_TYPE, -1, 0);
    probe.TupleDescInitBuiltinEntry(description, 2, "second", TEXT_TYPE, MODIFIER, 0);
    if (pg.TupleDescFinalize) pg.TupleDescFinalize(description);
    slot = pg.MakeSingleTupleTableSlot(description, pg.TTSOpsMinimalTuple);
    return *(int *) description == 2 && !strncmp(column + ABI_ATTNAME_AT, "second", sizeof "second")
        && MEMBER(uint32_t, column, ATTTYPID) == TEXT_TYPE && MEMBER(int32_t, column, ATTTYPMOD) == MODIFIER
        && MEMBER(uint32_t, column, ATTCOLLATION) == DEFAULT_COLLATION
        && slot->tts_values && (void *) slot->tts_isnull == slot->tts_values + 2;
}

int check_session_layouts(void)
{
    return FIND(GucContext_Names) && FIND(GucSource_Names) && FIND(config_type_names) && FIND(work_mem) && FIND(fmgr_builtin_oid_index)
        && FIND(pg_backend_pid) && FIND(raw_parser) && FIND(make_parsestate) && FIND(setup_parse_variable_parameters)
        && FIND(TupleDescInitBuiltinEntry)
        && check_that(SESSION_MOVES, knows_setting_constants(), "order of GucContext, GucSource or config_type")
        && check_that(SESSION_MOVES, knows_settings(), "layout of config_generic")
        && check_that(SESSION_MOVES, knows_builtins(), "layout of FmgrBuiltin")
        && check_that(SESSION_MOVES, knows_text(), "layout of StringInfoData")
        && check_that(SESSION_MOVES, knows_statements(), "layout of List, RawStmt or PrepareStmt")
        && check_that(SESSION_MOVES, knows_parse_state(), "layout of ParseState")
        && check_that(SESSION_MOVES, knows_plans(), "layout of CachedPlanSource")
        && check_that(SESSION_MOVES, knows_rows(), "layout of TupleDescData or TupleTableSlot");
}
