/*
 * Detects state that cannot be read out of a backend: the seed of random(), the globals of a procedural language, the memory of an
 * extension, and dblink's connections. Each keeps the session from moving (decision 0159).
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "state.h"

#define MAX_USED 32

/* Libraries whose functions keep nothing for a session but caches and settings: first PostgreSQL's own, then those of other projects. */
static const char known_stateless[] =
    "plpgsql,amcheck,autoinc,file_fdw,insert_username,lo,moddatetime,pageinspect,pg_buffercache,pg_freespacemap,pg_logicalinspect,"
    "pg_prewarm,pg_stash_advice,pg_stat_statements,pg_surgery,pg_trgm,pg_visibility,pg_walinspect,pgcrypto,pgrowlocks,pgstattuple,pgxml,"
    "postgres_fdw,sslinfo,tablefunc,tcn,unaccent,uuid-ossp,"
    "pg_cron,pg_uuidv7,pgaudit,postgis,postgis_raster,postgis_topology,timescaledb,vector";

/* The languages and libraries that the session has used, except those in known_stateless. */
static char used[MAX_USED][ABI_NAMEDATALEN];
static int used_count;
static char *stateless;
static _Bool is_seeded, has_dblink, has_too_many;

static abi_function original_setseed;
static _Bool (*next_check_seed)(double *value, void **extra, int source);
static _Bool (*next_needs_hook)(uint32_t function);
static void (*next_call_hook)(int event, struct abi_function_info *function, uintptr_t *argument);

static uintptr_t replaced_setseed(struct abi_call *call)
{
    uintptr_t result = original_setseed(call);
    is_seeded = 1;
    return result;
}

static _Bool check_seed(double *value, void **extra, int source)
{
    is_seeded |= source == ABI_PGC_S_SESSION;
    return next_check_seed(value, extra, source);
}

/* An entry also stands for itself with a version or a suffix, as postgis for postgis-3 and postgis.so. */
static int is_listed(const char *list, const char *name)
{
    for (list += strspn(list, ", "); *list; list += strspn(list, ", "))
    {
        size_t length = strcspn(list, ", ");
        if (!strncmp(list, name, length) && (!name[length] || name[length] == '-' || name[length] == '.')) return 1;
        list += length;
    }
    return 0;
}

static void note_use(const char *path)
{
    const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
    if (is_listed("dblink", name))
    {
        has_dblink = 1;
        return;
    }
    if (is_listed(known_stateless, name)) return;
    for (int i = 0; i < used_count; i++)
        if (!strncmp(used[i], name, sizeof *used - 1)) return;
    if (used_count == MAX_USED) has_too_many = 1;
    else snprintf(used[used_count++], sizeof *used, "%s", name);
}

static uintptr_t column_of(void *function, int16_t column) { return pg.SysCacheGetAttrNotNull(ABI_PROCOID(pg_major), function, column); }

/* Other C functions have promised to keep nothing in their backend. Support functions are volatile only for want of a label. */
static int may_keep_state(void *row)
{
    uint32_t result = (uint32_t) column_of(row, ABI_Anum_pg_proc_prorettype);
    int is_support = result == ABI_INTERNALOID || result == ABI_INDEX_AM_HANDLEROID || result == ABI_TABLE_AM_HANDLEROID
        || result == ABI_TSM_HANDLEROID;
    if (is_support) return 0;
    return (char) column_of(row, ABI_Anum_pg_proc_provolatile) == 'v' || (char) column_of(row, ABI_Anum_pg_proc_proparallel) == 'r';
}

static void note_function(uint32_t function)
{
    void *row = pg.SearchSysCache1(ABI_PROCOID(pg_major), function);
    if (!row) return;
    uint32_t language = (uint32_t) column_of(row, ABI_Anum_pg_proc_prolang);
    if (language == ABI_ClanguageId)
    {
        char *path = pg.text_to_cstring((void *) column_of(row, ABI_Anum_pg_proc_probin));
        if (is_pooled) note_module(function, path);
        if (may_keep_state(row)) note_use(path);
        pg.pfree(path);
    }
    else if (language != ABI_INTERNALlanguageId && language != ABI_SQLlanguageId)
    {
        char *name = pg.get_language_name(language, 0);
        if (is_pooled && !strcmp(name, "plpgsql")) note_module(0, "$libdir/plpgsql");
        note_use(name);
        pg.pfree(name);
    }
    pg.ReleaseSysCache(row);
}

/*
 * The needs_fmgr_hook, which PostgreSQL calls before it uses a function that is not built in, the handler of a DO block included. JIT calls
 * it for built-in functions too, and would bypass a replaced one unless the answer is yes.
 */
static _Bool before_function(uint32_t function)
{
    if (is_replaced_builtin(function)) return 1;
    if (session_id) note_function(function);
    return next_needs_hook && next_needs_hook(function);
}

/* PostgreSQL does not ask about a function that is SECURITY DEFINER or has a SET clause. It reports each call instead. */
static void around_call(int event, struct abi_function_info *function, uintptr_t *argument)
{
    if (session_id && event == ABI_FHET_START) note_function(function->fn_oid);
    if (next_call_hook) next_call_hook(event, function, argument);
}

/* dblink does not list its unnamed connection, so this looks for a socket to another server. The socket is the first member of Port. */
static int has_connection(void)
{
    DIR *folder = opendir("/proc/self/fd");
    int found = !folder;
    for (struct dirent *entry; !found && (entry = readdir(folder));)
    {
        struct { struct sockaddr_un address; char end; } peer = { 0 };
        socklen_t length = sizeof peer.address;
        char *name = entry->d_name;
        int64_t fd;
        found = next_number(&name, &fd) && !(*pg.MyProcPort && fd == *(int *) *pg.MyProcPort)
            && getpeername((int) fd, (struct sockaddr *) &peer.address, &length) == 0
            && (peer.address.sun_family != AF_UNIX || strstr(peer.address.sun_path + 1, ".s.PGSQL."));
    }
    if (folder) closedir(folder);
    return found;
}

void add_memory_obstacles(struct abi_text *out)
{
    if (is_seeded) add_line(out, 'x', "seed");
    if (has_dblink && has_connection()) add_line(out, 'x', "dblink");
    if (has_too_many) add_line(out, 'x', "size");
    for (int i = 0; i < used_count; i++)
        if (!is_listed(stateless, used[i])) add_line(out, 'x', "extension"), add_field(out, used[i]);
}

int has_used_dblink(void) { return has_dblink; }

void forget_used_libraries(void) { used_count = 0; }

void start_memory(void)
{
    struct abi_value *seed = value_of(pg.find_option("seed", 0, 0, ABI_FATAL));
    next_check_seed = seed->check_hook;
    seed->check_hook = check_seed;
    original_setseed = replace_builtin("setseed", replaced_setseed);
    CHAIN_HOOK(pg.needs_fmgr_hook, before_function, next_needs_hook);
    CHAIN_HOOK(pg.fmgr_hook, around_call, next_call_hook);
    pg.DefineCustomStringVariable("redoubt.stateless_libraries", "Lists libraries and languages whose use lets a session move.", NULL,
                                  &stateless, "", ABI_PGC_USERSET, ABI_GUC_NO_SHOW_ALL | ABI_GUC_NOT_IN_SAMPLE, NULL, NULL, NULL);
}
