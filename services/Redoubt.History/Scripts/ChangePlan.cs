using Npgsql;

namespace Redoubt.History.Scripts;

/// <summary>The tables with staged rows, and the triggers and constraints that a script must handle to write them.</summary>
/// <param name="ForeignKeys">The keys that have one of the tables on either side.</param>
internal sealed record ChangePlan(IReadOnlyList<TableChanges> Tables, Suspension Suspension, IReadOnlyList<ForeignKey> ForeignKeys)
{
    public IEnumerable<Check> Checks => Tables.SelectMany(table => ConstraintChecks.Of(table, ForeignKeys));

    /// <summary>Reads the plan from the catalogs. Call it once all rows are staged.</summary>
    public static async Task<ChangePlan> ReadAsync(
        NpgsqlConnection connection, IEnumerable<TableChanges> staged, CancellationToken cancellation)
    {
        TableChanges[] tables = [.. staged.Where(table => table.Count > 0)];
        uint[] oids = [.. tables.Select(table => table.Target.Table.Oid)];
        var shrunk = tables.Where(table => table.Count > table.Inserts).Select(table => table.Target.Table.Oid);
        return new ChangePlan(
            tables, await Suspension.ReadAsync(connection, oids, shrunk, cancellation),
            await ForeignKey.ReadAsync(connection, oids, cancellation));
    }

    /// <summary>Readers continue. Writers wait before taking their snapshots, so they find a deleted and reinserted row.</summary>
    public static string Lock(TableChanges table) => $"LOCK TABLE ONLY {table.Target.Table.Sql} IN EXCLUSIVE MODE";
}
