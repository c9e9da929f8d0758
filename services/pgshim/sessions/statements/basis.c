/*
 * The basis of a statement's analysis is all that PostgreSQL watches to decide whether to analyze it again (plancache.c): the search path,
 * the role if row security applies, and the catalog rows whose change invalidates it. A session misses invalidations while it has no
 * backend, and other servers never had them. So a basis has a digest of those rows, which any backend can compare.
 *
 * Its text is decimal numbers: the digest of the environment, whether row security applies, the digest of the rows, and then a kind and
 * an OID for each relation and function.
 */
#include "statements.h"

#define CACHED_DIGESTS 256

enum kind { RELATION, FUNCTION, ALL_PLANS, ROLES };
enum rows { OF_OBJECT, OF_DATABASE, OF_USERS, ALL }; /* which rows of a catalog count; OF_USERS: all that are not built in */

/* The catalogs whose rows go into each kind of digest. Each is named by an index whose first column is an OID. */
static const struct { enum kind kind; enum rows rows; const char *index; } catalogs[] = {
    { RELATION, OF_OBJECT, "pg_class_oid_index" },
    { RELATION, OF_OBJECT, "pg_attribute_relid_attnum_index" },
    { RELATION, OF_OBJECT, "pg_index_indrelid_index" },
    { RELATION, OF_OBJECT, "pg_constraint_conrelid_contypid_conname_index" },
    { RELATION, OF_OBJECT, "pg_trigger_tgrelid_tgname_index" },
    { RELATION, OF_OBJECT, "pg_policy_polrelid_polname_index" },
    { RELATION, OF_OBJECT, "pg_rewrite_rel_rulename_index" },
    { RELATION, OF_OBJECT, "pg_inherits_parent_index" },
    { RELATION, OF_OBJECT, "pg_inherits_relid_seqno_index" },
    { RELATION, OF_OBJECT, "pg_statistic_ext_relid_index" },
    { RELATION, OF_OBJECT, "pg_publication_rel_prrelid_prpubid_index" },
    { RELATION, OF_OBJECT, "pg_foreign_table_relid_index" },
    { FUNCTION, OF_OBJECT, "pg_proc_oid_index" },
    { ALL_PLANS, ALL, "pg_namespace_oid_index" },
    { ALL_PLANS, OF_USERS, "pg_operator_oid_index" },
    { ALL_PLANS, OF_USERS, "pg_amop_oid_index" },
    { ALL_PLANS, ALL, "pg_foreign_server_oid_index" },
    { ALL_PLANS, ALL, "pg_foreign_data_wrapper_oid_index" },
    { ROLES, ALL, "pg_authid_oid_index" },
    { ROLES, ALL, "pg_auth_members_oid_index" },
    { ROLES, OF_DATABASE, "pg_database_oid_index" },
};

/* PostgreSQL's variables and functions that only this file uses, by their own names. */
static struct
{
    uint64_t *SharedInvalidMessageCounter;
    _Bool *row_security;
    struct abi_search_path *(*GetSearchPathMatcher)(void *context);
    uint32_t (*get_relname_relid)(const char *name, uint32_t schema), (*IndexGetRelation)(uint32_t index, _Bool missing_ok);
    char *(*get_attname)(uint32_t relation, int16_t column, _Bool missing_ok);
    int16_t (*get_attnum)(uint32_t relation, const char *name);
    void *(*table_open)(uint32_t relation, int mode), (*table_close)(void *table, int mode), (*systable_endscan)(void *scan);
    void (*ScanKeyInit)(struct abi_scan_key *, int16_t column, uint16_t strategy, uint32_t function, uintptr_t argument);
    void *(*systable_beginscan)(void *table, uint32_t index, _Bool uses_index, void *snapshot, int count, struct abi_scan_key *);
    struct abi_heap_tuple *(*systable_getnext)(void *scan);
    void (*LockRelationOid)(uint32_t relation, int mode), (*AcceptInvalidationMessages)(void);
} pb;

static uint64_t add_number(uint64_t hash, uint64_t number) { return add_to_hash(hash, &number, sizeof number); }

/* A row begins with its xmin. VACUUM and ANALYZE change rows in place, so the columns count too, but not those that hold passwords. */
static uint64_t scan_catalog(const char *name, enum rows rows, uint32_t object, _Bool with_columns)
{
    uint32_t index = pb.get_relname_relid(name, ABI_PG_CATALOG_NAMESPACE), catalog = pb.IndexGetRelation(index, 0);
    uint32_t keys[] = { [OF_OBJECT] = object, [OF_DATABASE] = *pg.MyDatabaseId, [OF_USERS] = ABI_FirstNormalObjectId, [ALL] = 0 };
    _Bool is_range = rows == OF_USERS || rows == ALL;
    struct abi_scan_key key;
    uint64_t sum = 0;
    pb.ScanKeyInit(&key, pb.get_attnum(catalog, pb.get_attname(index, 1, 0)),
                   is_range ? ABI_BTGreaterEqualStrategyNumber : ABI_BTEqualStrategyNumber, is_range ? ABI_F_OIDGE : ABI_F_OIDEQ,
                   keys[rows]);
    void *table = pb.table_open(catalog, ABI_AccessShareLock), *scan = pb.systable_beginscan(table, index, 1, NULL, 1, &key);
    for (struct abi_heap_tuple *row; (row = pb.systable_getnext(scan));)
    {
        const uint8_t *bytes = row->t_data, header = bytes[ABI_T_HOFF_AT];
        sum += add_to_hash(add_to_hash(0, bytes, sizeof(uint32_t)), bytes + header, with_columns ? row->t_len - header : 0);
    }
    pb.systable_endscan(scan);
    pb.table_close(table, ABI_AccessShareLock);
    return sum;
}

/* A digest holds until the next invalidation arrives. A transaction's own changes send theirs only at the commit. */
static uint64_t digest_of(enum kind kind, uint32_t object)
{
    static struct digest { enum kind kind; uint32_t object; uint64_t as_of, value; } cache[CACHED_DIGESTS];
    struct digest *cached = &cache[(object + kind) % CACHED_DIGESTS], made = { kind, object, *pb.SharedInvalidMessageCounter, 0 };
    _Bool has_written = pg.GetTopTransactionIdIfAny() != 0;
    if (!has_written && cached->value && cached->kind == kind && cached->object == object && cached->as_of == made.as_of)
        return cached->value;
    for (size_t i = 0; i < sizeof catalogs / sizeof *catalogs; i++)
        if (catalogs[i].kind == kind)
            made.value = add_number(made.value, scan_catalog(catalogs[i].index, catalogs[i].rows, object, kind != ROLES));
    if (!has_written) *cached = made;
    return made.value;
}

static uint64_t digest_rows(char *objects, _Bool has_row_security)
{
    uint64_t hash = add_number(digest_of(ALL_PLANS, 0), has_row_security ? digest_of(ROLES, 0) : 0);
    for (int64_t kind, object; next_number(&objects, &kind) && next_number(&objects, &object);)
        hash = add_number(hash, digest_of(kind == RELATION ? RELATION : FUNCTION, (uint32_t) object));
    return hash;
}

static uint32_t oid_at(const struct abi_list *list, int at) { return *(const uint32_t *) &list->elements[at]; }

static uint64_t digest_environment(const struct abi_search_path *path, _Bool has_row_security, uint32_t role, _Bool row_security)
{
    uint64_t hash = add_number(add_number(0, path->addCatalog), path->addTemp);
    for (int i = 0; path->schemas && i < path->schemas->length; i++) hash = add_number(hash, oid_at(path->schemas, i));
    return has_row_security ? add_number(add_number(hash, role), row_security) : hash;
}

/* Recovers a function's OID from its hash, which is all that a plan source has. The hash is murmurhash32, whose steps can be inverted. */
static uint32_t unhash(uint32_t hash)
{
    hash = (hash ^ hash >> 16) * 0x7ED1B41D;
    hash = (hash ^ hash >> 13 ^ hash >> 26) * 0xA5CB9243;
    return hash ^ hash >> 16;
}

char *take_basis(struct abi_plan_source *source)
{
    const struct abi_analysis *analysis = &MEMBER(struct abi_analysis, source, QUERY_LIST);
    const struct abi_list *relations = analysis->relationOids, *items = analysis->invalItems;
    struct abi_text objects, basis;
    if (!MEMBER(_Bool, source, IS_VALID)) return OUTDATED_BASIS;
    pg.initStringInfo(&objects), pg.initStringInfo(&basis);
    for (int i = 0; relations && i < relations->length; i++) pg.appendStringInfo(&objects, " %d %u", RELATION, oid_at(relations, i));
    for (int i = 0; items && i < items->length; i++)
    {
        const struct abi_inval_item *item = items->elements[i];
        if (item->cacheId == ABI_PROCOID(pg_major)) pg.appendStringInfo(&objects, " %d %u", FUNCTION, unhash(item->hashValue));
    }
    uint64_t own = digest_environment(analysis->search_path, analysis->dependsOnRLS, analysis->rewriteRoleId, analysis->rewriteRowSecurity);
    pg.appendStringInfo(&basis, "%llu %d %llu%s", (unsigned long long) own, analysis->dependsOnRLS,
                        (unsigned long long) digest_rows(objects.data, analysis->dependsOnRLS), objects.data);

    /* The rows that were just read may be newer than the analysis. If so, a pending invalidation now marks the source invalid. */
    pb.AcceptInvalidationMessages();
    return MEMBER(_Bool, source, IS_VALID) ? basis.data : OUTDATED_BASIS;
}

/* Like RevalidateCachedQuery, this waits for the relations' locks only if nothing has changed yet, and then checks again. */
int basis_holds(char *basis)
{
    int64_t environment, has_row_security, rows, kind, object;
    if (!(next_number(&basis, &environment) && next_number(&basis, &has_row_security) && next_number(&basis, &rows))) return 0;
    const struct abi_search_path *path = pb.GetSearchPathMatcher(*pg.CurrentMemoryContext);
    if ((uint64_t) environment != digest_environment(path, has_row_security, pg.GetUserId(), *pb.row_security)) return 0;
    if ((uint64_t) rows != digest_rows(basis, has_row_security)) return 0;
    uint64_t seen = *pb.SharedInvalidMessageCounter;
    for (char *objects = basis; next_number(&objects, &kind) && next_number(&objects, &object);)
        if (kind == RELATION) pb.LockRelationOid((uint32_t) object, ABI_AccessShareLock);
    return seen == *pb.SharedInvalidMessageCounter || (uint64_t) rows == digest_rows(basis, has_row_security);
}

#define FIND(name) check_symbol(SESSION_MOVES, &pb.name, #name)

int start_bases(void)
{
    return FIND(SharedInvalidMessageCounter) && FIND(row_security) && FIND(GetSearchPathMatcher) && FIND(get_relname_relid)
        && FIND(IndexGetRelation) && FIND(get_attname) && FIND(get_attnum) && FIND(table_open) && FIND(table_close)
        && FIND(systable_endscan) && FIND(ScanKeyInit) && FIND(systable_beginscan) && FIND(systable_getnext) && FIND(LockRelationOid)
        && FIND(AcceptInvalidationMessages);
}
