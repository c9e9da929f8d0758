using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>Drops <c>NOT VALID</c> checks of tables and domains during a load. They allow old rows that COPY would refuse.</summary>
internal static class UnvalidatedChecks
{
    /// <summary>An inherited check is dropped where it was declared. Children in which it was valid validate it again.</summary>
    private const string Checks = $"""
        {ColumnShapes.Within},
          above (oid) AS (SELECT unnest($1::oid[]) UNION SELECT inhparent FROM above JOIN pg_inherits ON inhrelid = above.oid)
        SELECT format('ALTER %s DROP CONSTRAINT %I', owner, conname),
          format('ALTER %s ADD CONSTRAINT %I %s', owner, conname, pg_get_constraintdef(oid)),
          format('COMMENT ON CONSTRAINT %I ON %s IS %L', conname, name, obj_description(oid, 'pg_constraint')),
          ARRAY(SELECT format('ALTER TABLE %s VALIDATE CONSTRAINT %I', v.conrelid::regclass, v.conname) FROM pg_constraint v
            WHERE k.conrelid <> 0 AND (v.conname, v.contype) = (k.conname, k.contype) AND v.convalidated AND v.coninhcount > 0)
        FROM pg_constraint k,
          LATERAL (SELECT CASE conrelid WHEN 0 THEN 'DOMAIN ' || contypid::regtype ELSE conrelid::regclass::text END) n (name),
          LATERAL (SELECT CASE conrelid WHEN 0 THEN name ELSE 'TABLE ' || name END) o (owner)
        WHERE contype IN ('c', 'n') AND NOT convalidated AND coninhcount = 0 AND pg_get_constraintdef(oid) LIKE '%NOT VALID'
          AND (contypid IN (SELECT type FROM within) OR (conrelid IN (TABLE above)
            AND conname IN (SELECT conname FROM pg_constraint WHERE conrelid = ANY ($1::oid[]) AND NOT convalidated)))
        """;

    /// <summary>Drops them in the live transaction, and returns the statements that add them again.</summary>
    public static async Task<List<string>> DropAsync(NpgsqlConnection live, Family family, CancellationToken cancellation)
    {
        var checks = await live.RowsAsync(
            Checks,
            row => (Drop: row.GetString(0), Add: row.GetString(1), Comment: row.GetString(2), Validate: row.GetFieldValue<string[]>(3)),
            cancellation, family.Oids);
        await live.ApplyAsync(checks.Select(check => check.Drop), cancellation);
        return [.. checks.Select(check => check.Add), .. checks.SelectMany(check => check.Validate.Prepend(check.Comment))];
    }
}
