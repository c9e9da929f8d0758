using System.Globalization;
using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Control.Status;
using Redoubt.Postgres.Queries;

namespace Redoubt.Compute.Collations;

/// <summary>Finds, in the catalog of one database, the collations whose version has changed and the indexes that depend on them.</summary>
internal static partial class CollationCheck
{
    /// <summary>
    /// 100 is DEFAULT_COLLATION_OID (catalog/pg_collation.h). pg_depend has no rows for pinned objects, whose OIDs are below 12000, such as
    /// the ICU collation "unicode". The hundreds of collations that initdb imports (below 16384) count only where something uses them.
    /// </summary>
    internal const string ChangedCollations = """
        SELECT '100', quote_ident(datname), datcollversion, pg_database_collation_actual_version(oid)
          FROM pg_database WHERE datname = current_database() AND datcollversion <> pg_database_collation_actual_version(oid)
        UNION ALL (
        SELECT oid::text, format('%s.%I', collnamespace::regnamespace, collname), collversion, pg_collation_actual_version(oid)
          FROM pg_collation c
         WHERE CASE WHEN collversion IS NULL OR pg_is_other_temp_schema(collnamespace) THEN false
                    WHEN oid < 12000 OR oid >= 16384
                      OR oid = ANY (ARRAY(SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass))
                    THEN collversion <> pg_collation_actual_version(oid) END
         ORDER BY 2)
        """;

    /// <summary>
    /// An index depends on a collation through a key column, through a key's type that compares strings inside its values (jsonb, a range,
    /// a composite, or an array or domain of those), or through an operator or function in its expressions or predicate.
    /// </summary>
    internal const string DependentIndexes = """
        WITH RECURSIVE changed (id) AS (SELECT unnest(string_to_array($1, ' ')::oid[])),
        parts (whole, part, id) AS (
            SELECT oid, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, 0::oid FROM pg_type
            UNION ALL SELECT unnest(ARRAY[rngtypid, rngmultitypid]), rngsubtype, rngcollation FROM pg_range
            UNION ALL SELECT reltype, atttypid, attcollation FROM pg_attribute JOIN pg_class c ON c.oid = attrelid WHERE reltype <> 0
            UNION ALL SELECT 'jsonb'::regtype::oid, 0::oid, 100::oid),
        sorted (type) AS (
            SELECT whole FROM parts JOIN changed USING (id) UNION SELECT whole FROM parts JOIN sorted ON type = part)
        SELECT format('%s.%I', relnamespace::regnamespace, relname) FROM pg_index JOIN pg_class c ON c.oid = indexrelid
         WHERE relkind = 'i' AND relpersistence <> 't' AND indisready AND (
               EXISTS (SELECT FROM changed WHERE id = ANY (indcollation::oid[])
                           OR concat(indexprs, indpred) ~ format(':inputcollid(s \(o[ 0-9]*)? %s[ )]', id))
            OR indexrelid IN (
               SELECT attrelid FROM pg_attribute JOIN sorted ON type = atttypid JOIN pg_index k ON k.indexrelid = attrelid
                WHERE attnum <= k.indnkeyatts))
         ORDER BY 1
        """;

    private const string ColumnsWithCollation = "SELECT '' FROM pg_attribute WHERE attcollation = $1::oid LIMIT 1";

    private const string DefaultOid = "100";
    private const uint FirstUnpinnedOid = 12000;

    /// <summary>Null when no version has changed, which takes one statement to find out.</summary>
    public static async Task<CollationMismatch?> RunAsync(NpgsqlConnection connection, string database, CancellationToken cancellation)
    {
        var changed = await connection.TableAsync(ChangedCollations, cancellation).ConfigureAwait(false);
        foreach (string[] pinned in changed.FindAll(c => uint.Parse(c[0], CultureInfo.InvariantCulture) is not 100 and < FirstUnpinnedOid))
        {
            if (await connection.TableAsync(ColumnsWithCollation, cancellation, pinned[0]).ConfigureAwait(false) is []
                && await connection.TableAsync(DependentIndexes, cancellation, pinned[0]).ConfigureAwait(false) is [])
            {
                changed.Remove(pinned);
            }
        }

        if (changed.Count == 0)
        {
            return null;
        }

        string oids = string.Join(' ', changed.Select(c => c[0]));
        var indexes = (await connection.TableAsync(DependentIndexes, cancellation, oids).ConfigureAwait(false)).ConvertAll(i => i[0]);
        var rebuild = indexes.Count > CollationMismatch.MostIndexes ? [CollationMismatch.ReindexAll]
            : indexes.ConvertAll(index => $"REINDEX INDEX {index};");
        var refresh = changed.Select(
            c => c[0] == DefaultOid ? $"ALTER DATABASE {c[1]} REFRESH COLLATION VERSION;" : $"ALTER COLLATION {c[1]} REFRESH VERSION;");
        return new CollationMismatch(
            database,
            changed.ConvertAll(c => new CollationVersion(c[0] == DefaultOid ? CollationVersion.Default : Printable(c[1]), c[2], c[3])),
            indexes.Count,
            [.. indexes.Take(CollationMismatch.MostIndexes).Select(Printable)],
            [.. rebuild.Concat(refresh).Select(Printable)]);
    }

    /// <summary>Rewrites quoted identifiers that hold control characters with Unicode escapes, which are safe to print.</summary>
    private static string Printable(string sql) => QuotedIdentifier().Replace(sql, name => !name.Value.Any(char.IsControl) ? name.Value
        : "U&" + string.Concat(name.Value.Select(c => char.IsControl(c) || c == '\\' ? $"\\{(int)c:X4}" : c.ToString())));

    [GeneratedRegex("(\"[^\"]*\")+")]
    private static partial Regex QuotedIdentifier();
}
