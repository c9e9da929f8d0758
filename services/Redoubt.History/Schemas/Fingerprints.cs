using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Schemas;

/// <summary>A checksum of each object's definition. It has names and no OIDs, so it holds in any database with that schema.</summary>
internal sealed class Fingerprints(Dictionary<string, string> sums)
{
    /// <summary>
    /// A table has one for each column, so that a script is not stopped by another new column. What has no definition here is compared
    /// by its existence.
    /// </summary>
    private const string Query = """
        SELECT name, encode(substr(sha256(convert_to(string_agg(fact, ' ' ORDER BY fact COLLATE "C"), 'SQL_ASCII')), 1, 8), 'hex') AS sum
            FROM (SELECT (type || ' ' || identity) COLLATE "C", coalesce(fact, '') FROM (
              SELECT tableoid, oid, 0, concat(relpersistence, relrowsecurity, relforcerowsecurity, reloptions,
                pg_get_expr(relpartbound, oid), pg_get_indexdef(oid)) FROM pg_class WHERE oid >= 16384
              UNION ALL SELECT c.tableoid, c.oid, attnum, concat(format_type(atttypid, atttypmod), attcollation::regcollation, attnotnull,
                attidentity, attgenerated, pg_get_expr(adbin, adrelid))
                FROM pg_class c JOIN pg_attribute ON attrelid = c.oid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
                WHERE c.oid >= 16384 AND relkind IN ('r', 'p', 'f', 'c') AND attnum > 0 AND NOT attisdropped
              UNION ALL SELECT 'pg_class'::regclass, seqrelid, 0, (to_jsonb(s) - 'seqrelid')::text FROM pg_sequence s
              UNION ALL SELECT tableoid, oid, 0, CASE WHEN prokind <> 'a' THEN pg_get_functiondef(oid) END FROM pg_proc WHERE oid >= 16384
              UNION ALL SELECT tableoid, oid, 0, pg_get_constraintdef(oid) FROM pg_constraint
                WHERE oid >= 16384 AND conparentid = 0 AND contype <> 'n'
              UNION ALL SELECT tableoid, oid, 0, concat(pg_get_triggerdef(oid), tgenabled) FROM pg_trigger WHERE NOT tgisinternal
              UNION ALL SELECT tableoid, oid, 0, concat(pg_get_ruledef(oid), ev_enabled) FROM pg_rewrite WHERE oid >= 16384
              UNION ALL SELECT tableoid, oid, 0, concat(polcmd, polpermissive, polroles::regrole[], pg_get_expr(polqual, polrelid),
                pg_get_expr(polwithcheck, polrelid)) FROM pg_policy
              UNION ALL SELECT tableoid, oid, 0, concat(format_type(typbasetype, typtypmod), typnotnull, pg_get_expr(typdefaultbin, 0),
                ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder))
                FROM pg_type t WHERE oid >= 16384 AND typtype IN ('d', 'e')
              UNION ALL SELECT tableoid, oid, 0, extversion FROM pg_extension
              UNION ALL SELECT DISTINCT classid, objid, 0, '' FROM pg_depend WHERE refclassid = 'pg_namespace'::regclass AND objid >= 16384
              ) o (class, id, part, fact), pg_identify_object(class, id, part)
              WHERE coalesce(schema, identity) !~ '\mpg_(toast|temp)') f (name, fact) GROUP BY name
        """;

    private Dictionary<string, string> Sums => sums;

    public static async Task<Fingerprints> ReadAsync(NpgsqlConnection session, CancellationToken cancellation) =>
        new((await session.RowsAsync(Query, row => (row.GetString(0), row.GetString(1)), cancellation, 0)).ToDictionary());

    /// <summary>The objects that only one of the two has, or that differ.</summary>
    public List<string> Differences(Fingerprints other) =>
        [.. sums.Except(other.Sums).Concat(other.Sums.Except(sums)).Select(sum => sum.Key).Distinct().Order(StringComparer.Ordinal)];

    /// <summary>A query for the first of some objects that a database does not have as this one does.</summary>
    public string FirstOther(IReadOnlyList<string> names) =>
        $"SELECT min(name) FROM (VALUES\n      {string.Join(",\n      ", names.Select(name =>
            $"({SqlText.Literal(name)}, {SqlText.Literal(sums.GetValueOrDefault(name))})"))}) e (name, sum)\n"
        + $"    LEFT JOIN ({Query}) f USING (name) WHERE e.sum IS DISTINCT FROM f.sum";
}
