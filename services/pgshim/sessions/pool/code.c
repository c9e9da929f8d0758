/*
 * Decides when to drop compiled code: cached plans, functions, and the expressions of domains and indexes. Its names and literals were
 * resolved once, and PostgreSQL does not notice all that would resolve them differently.
 *
 * Invariant: a session uses another's code only while nothing has happened since its compilation that could change what a text means.
 */
#include "pool.h"

#define MAX_BACKEND_BYTES (256 << 20)
#define DROPS_BETWEEN_CHECKS 256

#define NAME(name, in_17, in_18) name,
enum cache { ABI_CACHES(NAME) CACHES };

static int cache_ids[CACHES];
static _Bool is_foreign; /* some code was compiled for earlier sessions */
static _Bool is_private; /* some code may be wrong for the next session */
static _Bool watches_catalogs, is_flushing, has_changed_function, must_retire;
static int64_t reloaded_at;
static int depth; /* of calls with SECURITY DEFINER or a SET clause */
static _Bool (*next_needs_hook)(uint32_t function);
static void (*next_call_hook)(int event, struct abi_function_info *function, uintptr_t *argument);

/* Makes each compiled function look replaced to its next call. One that is running is then never freed, hence the memory limit. */
static void drop_functions(void)
{
    static void *table;
    static unsigned drops;
    if (!table && !(table = find_table(*px.TopMemoryContext, pg_major == 17 ? "PLpgSQL function hash" : "Cached function hash"))) return;
    FOR_EACH_ENTRY(void, entry, table)
    {
        void *function = MEMBER(void *, entry, COMPILED);
        if (!function || MEMBER(void *, function, FN_HASHKEY) != entry)
            raise_error(ABI_FATAL, "57P03", "PostgreSQL has an unexpected layout of compiled functions", NULL);
        MEMBER(uint32_t, function, FN_XMIN) = 0;
    }
    if (++drops % DROPS_BETWEEN_CHECKS == 0) must_retire |= px.MemoryContextMemAllocated(*px.TopMemoryContext, 1) > MAX_BACKEND_BYTES;
}

int should_retire(void) { return must_retire; }

void note_compiled_text(void *parse_state)
{
    const char *text = ((struct abi_parse_state *) parse_state)->p_sourcetext;

    /* The text is a function's, not the client's. Unlike a prepared statement, its plan has no record of the time of its analysis. */
    if (text && text != *pg.debug_query_string && may_depend_on_time(text)) is_private = 1;
}

/* Tells the caches that depend on a catalog that all of it has changed. */
static void flush(enum cache cache)
{
    is_flushing = 1;
    if (watches_catalogs) px.CallSyscacheCallbacks(cache_ids[cache], 0);
    is_flushing = 0;
}

void outdate_code(void)
{
    if (is_foreign)
    {
        drop_plans();
        drop_functions();
        flush(CONSTROID);
        flush(TSCONFIGOID);
    }
    is_foreign = 0;
    is_private = 1;
}

static void notice_reload(void)
{
    if (reloaded_at == *px.PgReloadTime) return;
    reloaded_at = *px.PgReloadTime;
    outdate_code();
}

void take_code(int is_other_session, int has_other_settings, int is_newer)
{
    /* A newer session has seen every change before its login, also of a dictionary's file, or of what a function has read for a plan. */
    if (is_newer)
    {
        need_transaction();
        flush(TSDICTOID);
    }
    notice_reload();
    is_foreign |= is_other_session;
    if (is_private || has_other_settings || is_newer || !watches_catalogs)
    {
        /* For another session all code is dropped. The same session keeps its own, which stays private. */
        outdate_code();
        is_private = !is_other_session;
    }

    /* The first closes the connections of postgres_fdw. Only the second forgets a function that is inlined into an index. */
    if (is_other_session) flush(USERMAPPINGOID);
    if (is_other_session && (has_changed_function || !watches_catalogs))
    {
        need_transaction();
        is_flushing = 1;
        px.InvalidateSystemCaches();
        is_flushing = has_changed_function = 0;
    }
    end_transaction();
}

/* Nothing empties the caches of operator classes and of foreign keys' comparisons. */
static void on_catalog_change(uintptr_t cache, int id, uint32_t hash)
{
    (void)id;
    if (is_flushing) return;
    has_changed_function |= cache == PROCOID;
    must_retire |= hash && (cache == AMPROCNUM || cache == CASTSOURCETARGET);
    outdate_code();
}

/* A plan may have an immutable function's result, whatever that has read, or the literals of an inlined one. */
static int may_leave_value(uint32_t function)
{
    int cache = ABI_PROCOID(pg_major), may = 0;
    void *row = pg.SearchSysCache1(cache, function);
    if (!row) return 0;
    uint32_t language = (uint32_t) pg.SysCacheGetAttrNotNull(cache, row, ABI_Anum_pg_proc_prolang);
    if (language != ABI_ClanguageId && language != ABI_INTERNALlanguageId)
        may = (char) pg.SysCacheGetAttrNotNull(cache, row, ABI_Anum_pg_proc_provolatile) == 'i';
    if (language == ABI_SQLlanguageId && !may)
    {
        char *text = pg.text_to_cstring((void *) pg.SysCacheGetAttrNotNull(cache, row, ABI_Anum_pg_proc_prosrc));
        may = may_depend_on_time(text);
        pg.pfree(text);
    }
    pg.ReleaseSysCache(row);
    return may;
}

/* A function is compiled under the role and the settings of its first caller. PostgreSQL changes the role too, as for a foreign key. */
static void before_use(uint32_t function, int own_context)
{
    uint32_t role;
    int context;
    if (function < ABI_FirstNormalObjectId) return;
    notice_reload();
    px.GetUserIdAndSecContext(&role, &context);
    if (depth || (context & ~own_context)) outdate_code();
    is_private = is_private || may_leave_value(function);
}

static _Bool before_function(uint32_t function)
{
    before_use(function, 0);
    return next_needs_hook && next_needs_hook(function);
}

static void around_call(int event, struct abi_function_info *function, uintptr_t *argument)
{
    if (event != ABI_FHET_START) depth--;
    if (next_call_hook) next_call_hook(event, function, argument);
    if (event != ABI_FHET_START) return;
    before_use(function->fn_oid, ABI_SECURITY_LOCAL_USERID_CHANGE);
    depth++;
}

/* The first session's code starts out private, because a login trigger runs under settings that no report shows. */
void begin_code(void)
{
#define WATCH(name, in_17, in_18) \
    px.CacheRegisterSyscacheCallback(cache_ids[name] = pg_major == 17 ? in_17 : in_18, on_catalog_change, name);
    if ((watches_catalogs = pg_major <= ABI_NEWEST_WITH_CACHES)) { ABI_CACHES(WATCH) }
    is_private = 1;
    CHAIN_HOOK(pg.needs_fmgr_hook, before_function, next_needs_hook);
    CHAIN_HOOK(pg.fmgr_hook, around_call, next_call_hook);
}
