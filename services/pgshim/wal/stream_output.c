/*
 * A change stream gets the changes of its tables whatever the primary publishes (docs/decisions/0148). In a decoder's session that sets
 * redoubt.stream_tables, pgoutput differs in four ways:
 *
 *   - Every publication is FOR ALL TABLES, with all actions.
 *   - Changes are sent only of the tables that the parameter may mean. It is "*", or names and OIDs between slashes.
 *   - A delete without an old row is sent with nulls, and not skipped.
 *   - A Relation message ends with what the catalog said at the time of the change, big-endian as the rest:
 *     { u32 primary key's constraint or 0, u16 count, so many u32 OIDs or 0, u16 count, so many { u32 OID, schema, NUL, name, NUL } }.
 *     The first are the tables that had the names in redoubt.stream_names, which is "schema/name/" repeated. The others are the
 *     table's ancestors, from the parent to the root.
 */
#include "stream_output.h"

#include <stdio.h>
#include <string.h>

#include "../base/checks.h"
#include "../base/output_abi.h"
#include "../base/patch.h"
#include "../base/postgres_abi.h"
#include "decoder.h"

#define PLAIN_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_" /* TableFilter.cs */
#define SET_BITS (1u << 20)
#define REJECTED_SLOTS 1024
#define MAX_NAMES 2500 /* of four bytes each, in a startup packet */
#define TABLE_KINDS "rpf"

static struct
{
    void (*DefineCustomStringVariable)(const char *, const char *, const char *, char **, const char *, int, int, void *, void *, void *);
    void *(*load_external_function)(const char *file, const char *function, _Bool must_exist, void **handle);
    void *(*GetPublicationByName)(const char *name, _Bool missing_ok);
    void (*logicalrep_write_rel)(void *out, uint32_t xid, struct abi_relation *, void *columns, int generated_since_18);
    void (*CacheRegisterRelcacheCallback)(void (*)(uintptr_t, uint32_t), uintptr_t), (*InvalidateSystemCaches)(void);
    struct abi_list *(*get_partition_ancestors)(uint32_t);
    _Bool (*get_rel_relispartition)(uint32_t);
    char *(*get_rel_name)(uint32_t), *(*get_namespace_name)(uint32_t), *(*pstrdup)(const char *);
    uint32_t (*get_rel_namespace)(uint32_t), (*get_namespace_oid)(const char *, _Bool missing_ok);
    uint32_t (*get_relname_relid)(const char *, uint32_t schema);
    char (*get_rel_relkind)(uint32_t);
    void *(*get_primary_key_attnos)(uint32_t, _Bool deferrable, uint32_t *constraint);
    void *(*heap_form_tuple)(void *description, const uintptr_t *values, const _Bool *nulls);
    void (*appendBinaryStringInfo)(void *out, const void *bytes, int length);
    void *(*palloc0)(size_t), (*pfree)(void *), (*list_free)(struct abi_list *);
} pg;

static void (*plain_init)(struct abi_output_callbacks *);
static struct abi_output_callbacks plain;
static char *tables, *names;

/* Sets of OIDs, which may seem to have more. A table that has passed passes under any later name, since the stream follows it. */
static uint8_t passed[SET_BITS / 8], ancestors_seen[SET_BITS / 8];
static uint32_t rejected[REJECTED_SLOTS];
static _Bool has_ancestor_changed, has_catalog_changed;

/* For each name in redoubt.stream_names, its "holder": the OID of the table that has that name, or 0. */
static uint32_t holders[MAX_NAMES];
static int holder_count;

static int has(const uint8_t *set, uint32_t oid) { return set[oid % SET_BITS / 8] >> oid % 8 & 1; }

static void add(uint8_t *set, uint32_t oid) { set[oid % SET_BITS / 8] |= 1 << oid % 8; }

static int is_stream(void) { return tables && *tables; }

static uint32_t oid_at(const struct abi_list *list, int place) { return (uint32_t) (uintptr_t) list->elements[place]; }

static struct abi_list *ancestors_of(uint32_t oid) { return pg.get_rel_relispartition(oid) ? pg.get_partition_ancestors(oid) : NULL; }

/* Only the stream can compare a name with other characters, which depend on the encoding. */
static int is_listed(uint32_t oid)
{
    if (has(passed, oid)) return 1;
    char by_oid[16], by_name[ABI_NAMEDATALEN + 2], *name = pg.get_rel_name(oid);
    snprintf(by_oid, sizeof by_oid, "/%u/", oid);
    snprintf(by_name, sizeof by_name, "/%s/", name);
    if (name[strspn(name, PLAIN_CHARACTERS)] || strstr(tables, by_oid) || strstr(tables, by_name)) add(passed, oid);
    pg.pfree(name);
    return has(passed, oid);
}

static int passes(uint32_t oid)
{
    if (*tables == '*' || has(passed, oid)) return 1;
    if (rejected[oid % REJECTED_SLOTS] == oid) return 0;
    int is_meant = is_listed(oid);
    struct abi_list *ancestors = ancestors_of(oid);
    for (int i = 0; ancestors && i < ancestors->length; i++) is_meant |= is_listed(oid_at(ancestors, i));
    pg.list_free(ancestors);
    if (is_meant) add(passed, oid);
    else rejected[oid % REJECTED_SLOTS] = oid;
    return is_meant;
}

static void on_invalidation(uintptr_t argument, uint32_t oid)
{
    (void) argument;
    memset(rejected, 0, sizeof rejected);
    has_ancestor_changed |= oid && has(ancestors_seen, oid);
    has_catalog_changed = 1;
}

static const char *take_name(const char *list, char name[ABI_NAMEDATALEN])
{
    int length = (int) strcspn(list, "/");
    snprintf(name, ABI_NAMEDATALEN, "%.*s", length, list);
    return list + length + (list[length] != 0);
}

/* Returns whether a name has another holder than at the last call. */
static int find_holders(void)
{
    int has_changed = 0;
    holder_count = 0;
    for (const char *left = names; *left && holder_count < MAX_NAMES; holder_count++)
    {
        char schema[ABI_NAMEDATALEN], name[ABI_NAMEDATALEN];
        left = take_name(take_name(left, schema), name);
        uint32_t oid = pg.get_relname_relid(name, pg.get_namespace_oid(schema, 1));
        if (oid && !strchr(TABLE_KINDS, pg.get_rel_relkind(oid))) oid = 0;
        has_changed |= oid != holders[holder_count];
        holders[holder_count] = oid;
    }
    return has_changed;
}

/* pgoutput sends a Relation message again only when that table changes, but ours also describe its ancestors and the holders. */
static void expire_relation_messages(void)
{
    if (has_catalog_changed && (find_holders() || has_ancestor_changed)) pg.InvalidateSystemCaches();
    has_catalog_changed = has_ancestor_changed = 0;
}

static void send_truncate(void *context, void *transaction, int count, struct abi_relation **relations, struct abi_change *change)
{
    expire_relation_messages();
    plain.truncate_cb(context, transaction, count, relations, change);
}

static void send_change(void *context, void *transaction, struct abi_relation *relation, struct abi_change *change)
{
    expire_relation_messages();
    if (!passes(relation->rd_id)) return;
    if (change->action != ABI_REORDER_BUFFER_CHANGE_DELETE || change->oldtuple)
    {
        plain.change_cb(context, transaction, relation, change);
        return;
    }

    static uintptr_t values[ABI_MAX_TUPLE_ATTRIBUTES];
    static _Bool nulls[ABI_MAX_TUPLE_ATTRIBUTES];
    memset(nulls, 1, sizeof nulls);

    /* A copy, or the reorder buffer would free the tuple after an error. */
    struct abi_change with_row = *change;
    with_row.oldtuple = pg.heap_form_tuple(relation->rd_att, values, nulls);
    plain.change_cb(context, transaction, relation, &with_row);
    pg.pfree(with_row.oldtuple);
}

static void init_plugin(struct abi_output_callbacks *callbacks)
{
    plain_init(callbacks);
    if (!is_stream()) return;
    if (!plain.change_cb) pg.CacheRegisterRelcacheCallback(on_invalidation, 0);
    plain = *callbacks;
    callbacks->change_cb = send_change;
    callbacks->truncate_cb = send_truncate;
}

static void *get_publication(const char *name, _Bool missing_ok)
{
    if (!is_stream()) return pg.GetPublicationByName(name, missing_ok);
    char *publication = pg.palloc0(ABI_PUBLICATION_SIZE);
    *(char **) (publication + ABI_PUBLICATION_NAME_AT) = pg.pstrdup(name);
    publication[ABI_ALLTABLES_AT] = 1;
    if (pg_major >= 18) *(int *) (publication + ABI_PUBGENCOLS_TYPE_AT) = ABI_PUBLISH_GENCOLS_STORED;
    memset(publication + ABI_PUBACTIONS_AT(pg_major), 1, ABI_PUBACTIONS);
    return publication;
}

static void write_number(void *out, uint32_t number, int bytes)
{
    number = __builtin_bswap32(number);
    pg.appendBinaryStringInfo(out, (char *) &number + sizeof number - bytes, bytes);
}

static void write_name(void *out, const char *name) { pg.appendBinaryStringInfo(out, name, (int) strlen(name) + 1); }

/* pgoutput frees what this allocates after the change. */
static void write_relation(void *out, uint32_t xid, struct abi_relation *relation, void *columns, int generated)
{
    pg.logicalrep_write_rel(out, xid, relation, columns, generated);
    if (!is_stream()) return;
    uint32_t primary_key;
    pg.get_primary_key_attnos(relation->rd_id, 1, &primary_key);
    write_number(out, primary_key, 4);

    /* Renaming a schema changes no table. pgoutput then sends all Relation messages again. */
    find_holders();
    write_number(out, (uint32_t) holder_count, 2);
    for (int i = 0; i < holder_count; i++) write_number(out, holders[i], 4);
    struct abi_list *ancestors = ancestors_of(relation->rd_id);
    write_number(out, ancestors ? (uint32_t) ancestors->length : 0, 2);
    for (int i = 0; ancestors && i < ancestors->length; i++)
    {
        uint32_t oid = oid_at(ancestors, i);
        add(ancestors_seen, oid);
        write_number(out, oid, 4);
        write_name(out, pg.get_namespace_name(pg.get_rel_namespace(oid)));
        write_name(out, pg.get_rel_name(oid));
    }
}

#define FIND(name) check_symbol(ESSENTIAL, &pg.name, #name)
#define REDIRECT(function, replacement) check_that(ESSENTIAL, redirect_export(function, replacement), "symbol table")

/* Defines the parameters only after pgoutput is redirected, because the stream takes their existence as the proof of that. */
static void load_plugin(void)
{
    plain_init = pg.load_external_function("pgoutput", "_PG_output_plugin_init", 1, NULL);
    if (!REDIRECT(plain_init, init_plugin)) return;
    pg.DefineCustomStringVariable("redoubt.stream_tables", "The tables of a change stream.", NULL, &tables, "", ABI_PGC_USERSET,
                                  ABI_GUC_NOT_IN_SAMPLE, NULL, NULL, NULL);
    pg.DefineCustomStringVariable("redoubt.stream_names", "The names that a change stream lists.", NULL, &names, "", ABI_PGC_USERSET,
                                  ABI_GUC_NOT_IN_SAMPLE, NULL, NULL, NULL);
}

/* The redirects come before main(), because pgoutput binds its symbols when it is loaded, and shared_preload_libraries may name it. */
void stream_output_start(void)
{
    if (wal_local_from && FIND(DefineCustomStringVariable) && FIND(load_external_function) && FIND(GetPublicationByName)
        && FIND(logicalrep_write_rel) && FIND(CacheRegisterRelcacheCallback) && FIND(InvalidateSystemCaches)
        && FIND(get_partition_ancestors) && FIND(get_rel_relispartition) && FIND(get_rel_name) && FIND(get_namespace_name)
        && FIND(pstrdup) && FIND(get_rel_namespace) && FIND(get_primary_key_attnos) && FIND(heap_form_tuple)
        && FIND(get_namespace_oid) && FIND(get_relname_relid) && FIND(get_rel_relkind)
        && FIND(appendBinaryStringInfo) && FIND(palloc0) && FIND(pfree) && FIND(list_free)
        && REDIRECT(pg.GetPublicationByName, get_publication) && REDIRECT(pg.logicalrep_write_rel, write_relation))
        when_configured(load_plugin);
}
