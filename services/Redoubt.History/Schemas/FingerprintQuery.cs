using Redoubt.Control.Postgres;
using Redoubt.Control.Streams;

namespace Redoubt.History.Schemas;

/// <summary>The query of <see cref="Fingerprints"/>. Each fact is a row of a catalog's OID, an OID, a column number and a text.</summary>
internal static class FingerprintQuery
{
    /// <summary>The prefix of an entry for the parts that a <c>DROP</c> removes without <c>CASCADE</c>.</summary>
    public const string PartOf = "a part of ";

    /// <summary>Selects <c>name</c>, <c>sum</c> and the object's address, whose <c>class</c> is 0 for parts.</summary>
    public const string Text = $"""
        WITH facts (class, id, part, fact) AS (
        {Relations}
        {Others}
        {Access}),
        objects AS MATERIALIZED (
          SELECT (type || ' ' || identity) COLLATE "C" AS name, sum, class, id, part
          FROM (SELECT class, id, part, {Sum} AS sum FROM facts GROUP BY 1, 2, 3) o, pg_identify_object(class, id, part)
          WHERE coalesce(schema, identity) !~ '\mpg_(toast|temp)'
            AND type || ' ' || identity !~ '^publication (relation .* in publication )?{StreamDefinition.SlotPrefix}'),
        parts (class, id, part, fact) AS (
          SELECT refclassid, refobjid, unnest(ARRAY[0, nullif(refobjsubid, 0)]), name || sum
            FROM objects JOIN pg_depend ON (classid, objid, objsubid) = (class, id, part) AND deptype <> 'n'
          UNION SELECT class, id, 0, name || sum FROM objects WHERE part > 0)
        TABLE objects UNION ALL
        SELECT '{PartOf}' || type || ' ' || identity, sum, 0, 0, 0
        FROM (SELECT class, id, part, {Sum} AS sum FROM parts GROUP BY 1, 2, 3) o, pg_identify_object(class, id, part)
        WHERE identity IS NOT NULL
        """;

    private const string Sum = """
        encode(substr(sha256(convert_to(concat(string_agg(fact, ' ' ORDER BY fact COLLATE "C")), 'SQL_ASCII')), 1, 8), 'hex')
        """;

    /// <summary>Each column is an object, so that a script is not stopped by another new column.</summary>
    private const string Relations = """
          SELECT tableoid, oid, 0, concat(relpersistence, relrowsecurity, relforcerowsecurity, relreplident, reloptions,
            pg_get_expr(relpartbound, oid), pg_get_partkeydef(oid), pg_get_indexdef(oid),
            (SELECT reloptions FROM pg_class WHERE oid = c.reltoastrelid)) COLLATE "C" FROM pg_class c WHERE oid >= 16384
          UNION ALL SELECT c.tableoid, c.oid, attnum, concat(format_type(atttypid, atttypmod), attcollation::regcollation, attnotnull,
            attidentity, attgenerated, pg_get_expr(adbin, adrelid), attstorage, attcompression, attstattarget, attoptions, attfdwoptions)
            FROM pg_class c JOIN pg_attribute ON attrelid = c.oid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
            WHERE c.oid >= 16384 AND relkind IN ('r', 'p', 'f', 'c', 'v', 'm') AND attnum > 0 AND NOT attisdropped
          UNION ALL SELECT 'pg_class'::regclass, seqrelid, 0, (to_jsonb(s) - 'seqrelid')::text FROM pg_sequence s
          UNION ALL SELECT 'pg_class'::regclass, indexrelid, 0, concat(indisvalid, indisclustered, indisreplident) FROM pg_index
            WHERE indexrelid >= 16384
          UNION ALL SELECT 'pg_class'::regclass, ftrelid, 0, ftoptions::text FROM pg_foreign_table
          UNION ALL SELECT tableoid, oid, 0, pg_get_constraintdef(oid) FROM pg_constraint
            WHERE oid >= 16384 AND conparentid = 0 AND contype <> 'n'
          UNION ALL SELECT tableoid, oid, 0, concat(pg_get_triggerdef(oid), tgenabled) FROM pg_trigger WHERE NOT tgisinternal
          UNION ALL SELECT tableoid, oid, 0, concat(pg_get_ruledef(oid), ev_enabled) FROM pg_rewrite WHERE oid >= 16384
          UNION ALL SELECT tableoid, oid, 0, concat(polcmd, polpermissive, polroles::regrole[], pg_get_expr(polqual, polrelid),
            pg_get_expr(polwithcheck, polrelid)) FROM pg_policy
          UNION ALL SELECT tableoid, oid, 0, concat(pg_get_statisticsobjdef(oid), stxstattarget) FROM pg_statistic_ext
        """;

    /// <summary>The last fact, what an object depends on, also covers the kinds that have no other.</summary>
    private const string Others = """
          UNION ALL SELECT tableoid, oid, 0, CASE WHEN prokind <> 'a' THEN pg_get_functiondef(oid) END FROM pg_proc WHERE oid >= 16384
          UNION ALL SELECT 'pg_proc'::regclass, aggfnoid, 0, (to_jsonb(a) - 'aggsortop' - 'aggtranstype' - 'aggmtranstype')::text
            FROM pg_aggregate a WHERE aggfnoid::oid >= 16384
          UNION ALL SELECT tableoid, oid, 0, concat(format_type(typbasetype, typtypmod), typnotnull, pg_get_expr(typdefaultbin, 0),
            ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder))
            FROM pg_type t WHERE oid >= 16384 AND typtype IN ('d', 'e')
          UNION ALL SELECT 'pg_type'::regclass, rngtypid, 0, concat(rngsubtype::regtype, rngcollation::regcollation, rngsubdiff)
            FROM pg_range WHERE rngtypid >= 16384
          UNION ALL SELECT tableoid, oid, 0, extversion FROM pg_extension
          UNION ALL SELECT tableoid, oid, 0, concat(castfunc::regprocedure, castcontext, castmethod) FROM pg_cast WHERE oid >= 16384
          UNION ALL SELECT tableoid, oid, 0, concat(oprcode, oprrest, oprjoin, oprcom::regoperator, oprnegate::regoperator, oprcanhash,
            oprcanmerge) FROM pg_operator WHERE oid >= 16384
          UNION ALL SELECT tableoid, oid, 0, concat(collprovider, collisdeterministic, collcollate, collctype, colllocale, collicurules)
            FROM pg_collation WHERE oid >= 16384
          UNION ALL SELECT tableoid, oid, 0, concat(evtevent, evtenabled, evttags) FROM pg_event_trigger
          UNION ALL SELECT tableoid, oid, 0, (to_jsonb(p) - 'oid' - 'pubowner')::text FROM pg_publication p
          UNION ALL SELECT tableoid, oid, 0, pg_get_expr(prqual, prrelid) FROM pg_publication_rel
          UNION ALL SELECT tableoid, oid, 0, concat(srvtype, srvversion, srvoptions, srvacl) FROM pg_foreign_server
          UNION ALL SELECT tableoid, oid, 0, concat(fdwoptions, fdwacl) FROM pg_foreign_data_wrapper
          UNION ALL SELECT tableoid, oid, 0, dictinitoption FROM pg_ts_dict WHERE oid >= 16384
          UNION ALL SELECT 'pg_ts_config'::regclass, mapcfg, 0, concat(maptokentype, mapdict::regdictionary, mapseqno)
            FROM pg_ts_config_map WHERE mapcfg >= 16384
          UNION ALL SELECT DISTINCT classid, objid, 0, (pg_identify_object(refclassid, refobjid, refobjsubid)).identity FROM pg_depend
            WHERE objid >= 16384 AND objsubid = 0 AND deptype <> 'i'
              AND classid NOT IN ('pg_attrdef'::regclass, 'pg_constraint'::regclass, 'pg_trigger'::regclass, 'pg_rewrite'::regclass)
        """;

    /// <summary>
    /// Owners, grants, comments and labels. An extension belongs to whoever runs the script. A column's grants count as its table's,
    /// because a <c>REVOKE</c> on the table takes them.
    /// </summary>
    private const string Access = $"""
          UNION ALL SELECT class, id, 0, concat(place,
              (SELECT owner::regrole WHERE NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (class, id, 'e'))),
              ARRAY(SELECT concat(nullif(grantee, owner)::regrole, privilege_type, is_grantable, nullif(grantor, owner)::regrole)
                COLLATE "C" FROM aclexplode(nullif(coalesce(acl, acldefault(kind::"char", owner)), ARRAY[]::aclitem[]))
                WHERE grantee = owner OR grantee::regrole::text <> '{AppRole.OfMaskedBranch}' ORDER BY 1))
            FROM (
              SELECT tableoid, oid, relowner, relacl, CASE relkind WHEN 'S' THEN 's' ELSE 'r' END, '' FROM pg_class
                WHERE relkind NOT IN ('i', 'I', 'c') AND oid >= 16384
              UNION ALL SELECT c.tableoid, oid, relowner, attacl, 'c', attname FROM pg_class c JOIN pg_attribute ON attrelid = oid
                WHERE oid >= 16384 AND attacl IS NOT NULL AND NOT attisdropped
              UNION ALL SELECT tableoid, oid, proowner, proacl, 'f', '' FROM pg_proc p WHERE oid >= 16384
                AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (p.tableoid, oid, 'i'))
              UNION ALL SELECT tableoid, oid, typowner, typacl, 'T', '' FROM pg_type WHERE oid >= 16384 AND typarray <> 0
              UNION ALL SELECT tableoid, oid, nspowner, nspacl, 'n', '' FROM pg_namespace
              UNION ALL SELECT tableoid, oid, defaclrole, defaclacl, NULL, '' FROM pg_default_acl
              UNION ALL SELECT classid, objid, refobjid, NULL, NULL, '' FROM pg_shdepend s JOIN pg_database d ON d.oid = dbid
                WHERE datname = current_database() AND deptype = 'o'
                  AND classid NOT IN ('pg_largeobject'::regclass, 'pg_extension'::regclass, 'pg_proc'::regclass)
                  AND NOT EXISTS (SELECT FROM pg_depend e WHERE (e.classid, e.objid, e.deptype) = (s.classid, s.objid, 'e'))
              ) owned (class, id, owner, acl, kind, place)
          UNION ALL SELECT classoid, objoid, objsubid, description FROM pg_description
            WHERE (objoid >= 16384 OR objoid = 2200) AND classoid <> 'pg_largeobject'::regclass
          UNION ALL SELECT classoid, objoid, objsubid, provider || label FROM pg_seclabel WHERE classoid <> 'pg_largeobject'::regclass
        """;
}
