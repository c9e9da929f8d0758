/*
 * The loadable modules that a pooled session has used follow it, because they define parameters and hooks. A handover names each by one
 * of its functions, so that a client of the direct address can load nothing that is not installed in its database.
 */
#include <string.h>

#include "state.h"

#define MAX_MODULES 64

struct module { uint64_t path_hash, function; };
struct modules { struct module all[MAX_MODULES]; int count; };

static struct modules used, loaded;
static _Bool has_changed;

/* Adds a module unless the set has it, and returns whether it is new. */
static int add(struct modules *to, struct module module)
{
    for (int i = 0; i < to->count; i++)
        if (to->all[i].path_hash == module.path_hash) return 0;
    if (to->count < MAX_MODULES) to->all[to->count++] = module;
    return 1;
}

void note_module(uint32_t function, const char *path)
{
    has_changed |= add(&used, (struct module) { add_to_hash(0, path, strlen(path)), function });
}

int report_modules(struct abi_text *out)
{
    if (has_changed) add_section(out, 'M', used.all, used.count * (int) sizeof *used.all);
    has_changed = 0;
    return used.count == MAX_MODULES;
}

static uint32_t wanted;

static void load_wanted(void)
{
    int cache = ABI_PROCOID(pg_major);
    const char *path = "$libdir/plpgsql";
    need_transaction();
    if (wanted)
    {
        void *row = pg.SearchSysCache1(cache, wanted);
        if (!row || (uint32_t) pg.SysCacheGetAttrNotNull(cache, row, ABI_Anum_pg_proc_prolang) != ABI_ClanguageId) refuse_malformed();
        path = pg.text_to_cstring((void *) pg.SysCacheGetAttrNotNull(cache, row, ABI_Anum_pg_proc_probin));
        pg.ReleaseSysCache(row);
    }
    px.load_external_function(path, "_PG_init", 0, NULL);
    end_transaction();
}

/* A module that cannot be loaded is forgotten: its extension was dropped, or the session's own call has failed too. */
void take_modules(struct span brought)
{
    used.count = 0;
    has_changed = 0;
    while (brought.len)
    {
        struct module module;
        int known = loaded.count;
        take_value(&brought, &module, sizeof module);
        wanted = (uint32_t) module.function;
        if (add(&loaded, module) && !attempt(load_wanted))
        {
            loaded.count = known;
            has_changed = 1;
        }
        else add(&used, module);
    }
}
