using Npgsql;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Recovery;

/// <summary>A <c>NOT VALID</c> check of a table or domain allows old rows, but COPY would refuse them. It is dropped during a load.</summary>
internal static class UnvalidatedChecks
{
    private const string Checks = $"""
        {ColumnShapes.Within}
        SELECT format('ALTER %s DROP CONSTRAINT %I', owner, conname),
          format('ALTER %s ADD CONSTRAINT %I %s', owner, conname, pg_get_constraintdef(oid)),
          format('COMMENT ON CONSTRAINT %I ON %s IS %L', conname, name, obj_description(oid, 'pg_constraint'))
        FROM pg_constraint, LATERAL (SELECT CASE conrelid WHEN 0 THEN 'DOMAIN ' || contypid::regtype ELSE conrelid::regclass::text END) n (name),
          LATERAL (SELECT CASE conrelid WHEN 0 THEN name ELSE 'TABLE ' || name END) o (owner)
        WHERE contype IN ('c', 'n') AND NOT convalidated AND coninhcount = 0 AND pg_get_constraintdef(oid) LIKE '%NOT VALID'
          AND (conrelid = ANY ($1::oid[]) OR contypid IN (SELECT type FROM within))
        """;

    /// <summary>Drops them in the live transaction, and returns the statements that add them again.</summary>
    public static async Task<List<string>> DropAsync(NpgsqlConnection live, Family family, CancellationToken cancellation)
    {
        var checks = await live.RowsAsync(
            Checks, row => (Drop: row.GetString(0), Add: row.GetString(1), Comment: row.GetString(2)), cancellation, family.Oids);
        await live.ApplyAsync(checks.Select(check => check.Drop), cancellation);
        return [.. checks.Select(check => check.Add), .. checks.Select(check => check.Comment)];
    }
}
