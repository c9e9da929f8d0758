namespace Redoubt.Postgres.Catalogs;

/// <summary>
/// The statement behind <see cref="CatalogDigest"/>. It hashes catalog rows, because the functions that print definitions lock tables. What
/// VACUUM, ANALYZE, TRUNCATE, REINDEX and REFRESH change is left out, and so are temporary objects. Roles, owners, privileges and settings
/// do not count either, because an import carries them over separately.
/// </summary>
internal static class DigestQuery
{
    /// <summary>The condition that the row <c>x</c> was created after initdb. 16384 is FirstNormalObjectId (access/transam.h).</summary>
    private const string Created = "x.oid >= 16384";

    /// <summary>Before PostgreSQL 17 an expression keeps its place in its statement, which REINDEX CONCURRENTLY erases.</summary>
    private const string Places = "':(stmt_)?(location|len) -?[0-9]+'";

    private const string WithoutRights = """
        (to_jsonb(x) - '{proowner, proacl, typowner, typacl, oprowner, opcowner, opfowner, collowner, conowner, stxowner, cfgowner,
          dictowner, extowner, evtowner, fdwowner, fdwacl, srvowner, srvacl, lanowner, lanacl, pubowner}'::text[])::text
        """;

    private const string RelationParts = $"""
        SELECT c.oid, ROW(c.oid, relam, relkind, relpersistence, relrowsecurity, relforcerowsecurity, relreplident, reloptions,
          relpartbound)::text FROM pg_class c
        UNION ALL SELECT attrelid, ROW(attnum, attname, atttypid, atttypmod, attcollation, attnotnull, attidentity, attgenerated,
          attstorage, attcompression, attstattarget, attoptions, attfdwoptions)::text
          FROM pg_attribute WHERE attnum > 0 AND NOT attisdropped AND attrelid >= 16384
        UNION ALL SELECT indrelid, ROW(relname, relam, reloptions, indisunique, indisprimary, indimmediate, indisreplident, indkey,
          indcollation, indclass, indoption, indexprs, indpred)::text FROM pg_index JOIN pg_class c ON c.oid = indexrelid WHERE indisvalid
        UNION ALL SELECT conrelid, ROW(conname, contype, condeferrable, condeferred, convalidated, confrelid, confupdtype, confdeltype,
          conkey, confkey, conbin)::text FROM pg_constraint
        UNION ALL SELECT adrelid, ROW(adnum, adbin)::text FROM pg_attrdef
        UNION ALL SELECT tgrelid, x::text FROM pg_trigger x WHERE NOT tgisinternal AND tgname <> '{UserObjects.OwnSchema}'
        UNION ALL SELECT ev_class, x::text FROM pg_rewrite x WHERE {Created}
        UNION ALL SELECT polrelid, x::text FROM pg_policy x
        UNION ALL SELECT inhrelid, x::text FROM pg_inherits x
        UNION ALL SELECT seqrelid, x::text FROM pg_sequence x
        UNION ALL SELECT objid, ROW(refobjid, refobjsubid)::text FROM pg_depend JOIN pg_sequence ON seqrelid = objid
          WHERE classid = 'pg_class'::regclass AND refclassid = classid
        UNION ALL SELECT ftrelid, x::text FROM pg_foreign_table x
        """;

    private const string OtherParts = $"""
        SELECT n.tableoid, n.oid, nspname::text FROM pg_namespace n WHERE {UserObjects.UserSchema}
        UNION ALL SELECT x.tableoid, x.oid, {WithoutRights} FROM types x
        UNION ALL SELECT x.tableoid, x.oid, e::text FROM types x JOIN pg_enum e ON enumtypid = x.oid
        UNION ALL SELECT x.tableoid, x.oid, k::text FROM types x JOIN pg_constraint k ON contypid = x.oid
        UNION ALL SELECT x.tableoid, x.oid, a::text FROM pg_proc x JOIN pg_aggregate a ON aggfnoid = x.oid
          WHERE {Created} AND pronamespace IN (TABLE schemas)
        UNION ALL SELECT 'pg_ts_config'::regclass, mapcfg, x::text FROM pg_ts_config_map x WHERE mapcfg >= 16384
        UNION ALL SELECT x.tableoid, x.oid, {WithoutRights} FROM publications x
        UNION ALL SELECT x.tableoid, x.oid, r::text FROM publications x JOIN pg_publication_rel r ON prpubid = x.oid
        UNION ALL SELECT x.tableoid, x.oid, d::text FROM publications x JOIN pg_depend d ON (refclassid, refobjid) = (x.tableoid, x.oid)
          WHERE classid = to_regclass('pg_publication_namespace')
        UNION ALL SELECT 'pg_foreign_server'::regclass, srvid, x::text FROM pg_user_mappings x
        """;

    private const string NamedParts = $"""
        SELECT 'the comment on ' || pg_describe_object(classoid, objoid, objsubid), description
          FROM pg_description, pg_identify_object(classoid, objoid, 0) o
          WHERE objoid >= 16384 AND classoid <> 'pg_largeobject'::regclass AND o.type NOT IN ('publication', 'subscription')
            AND coalesce(o.schema, o.name, '') !~ '^(pg_temp|{UserObjects.OwnSchema}$)'
        UNION ALL SELECT 'the security label on ' || pg_describe_object(classoid, objoid, objsubid), provider || ' ' || label
          FROM pg_seclabel WHERE classoid <> 'pg_largeobject'::regclass
        UNION ALL SELECT 'the database', oid::text FROM pg_database WHERE datname = current_database()
        """;

    /// <summary>Catalogs whose whole rows count, with the column that holds the schema.</summary>
    private static readonly (string Name, string? Schema)[] Catalogs =
    [
        ("pg_proc", "pronamespace"), ("pg_operator", "oprnamespace"), ("pg_opclass", "opcnamespace"), ("pg_opfamily", "opfnamespace"),
        ("pg_collation", "collnamespace"), ("pg_conversion", "connamespace"), ("pg_statistic_ext", "stxnamespace"),
        ("pg_ts_config", "cfgnamespace"), ("pg_ts_dict", "dictnamespace"), ("pg_ts_parser", "prsnamespace"),
        ("pg_ts_template", "tmplnamespace"), ("pg_extension", null), ("pg_cast", null),
        ("pg_event_trigger", null), ("pg_foreign_data_wrapper", null), ("pg_foreign_server", null), ("pg_language", null),
        ("pg_transform", null), ("pg_am", null), ("pg_amop", null), ("pg_amproc", null),
    ];

    public static string Text { get; } = $"""
        WITH schemas AS (SELECT oid FROM pg_namespace n WHERE {UserObjects.UserSchema} OR nspname = 'pg_catalog'),
        types AS (SELECT x.tableoid, x.* FROM pg_type x
          WHERE {Created} AND typrelid = 0 AND typarray <> 0 AND typnamespace IN (TABLE schemas)),
        publications AS (SELECT x.tableoid, x.* FROM pg_publication x WHERE pubname NOT LIKE {UserObjects.OwnNames}),
        parts (class, id, body) AS (
          SELECT c.tableoid, id, regexp_replace(body, {Places}, '', 'g')
            FROM ({RelationParts}) p (id, body) JOIN ({UserObjects.Relations}) ON c.oid = id
            WHERE relkind IN ('r', 'p', 'v', 'm', 'S', 'f', 'c') AND {UserObjects.UserSchema} AND NOT {UserObjects.Skipped}
          UNION ALL {OtherParts}
          {string.Concat(Catalogs.Select(WholeRows))}),
        objects (name, body, storage) AS (
          SELECT coalesce(pg_describe_object(class, id, 0), 'object ' || id), string_agg(body, ' ' ORDER BY body COLLATE "C"), (
              SELECT relfilenode || ' ' || (SELECT coalesce(sum(a.xmin::text::int8), 0) FROM pg_attribute a
                WHERE attrelid = id AND attnum > 0 AND NOT attisdropped)
              FROM pg_class c WHERE c.tableoid = class AND c.oid = id AND relkind = 'r')
            FROM parts GROUP BY class, id
          UNION ALL SELECT *, NULL FROM ({NamedParts}) named)
        SELECT concat_ws(' ',
            left(encode(sha256(convert_to(string_agg(body, ' ' ORDER BY body COLLATE "C"), getdatabaseencoding())), 'hex'), 16),
            coalesce(min(storage), '0 0'), translate(name, E'\n', ' '))
          FROM objects WHERE name IS NOT NULL GROUP BY translate(name, E'\n', ' ')
        """;

    private static string WholeRows((string Name, string? Schema) catalog) =>
        $" UNION ALL SELECT x.tableoid, x.oid, {WithoutRights} FROM {catalog.Name} x WHERE {Created}"
        + (catalog.Schema is null ? "" : $" AND {catalog.Schema} IN (TABLE schemas)");
}
