using Npgsql;

namespace Redoubt.History.Scripts;

/// <summary>What a transaction does with staged rows once it has located them.</summary>
/// <param name="Suspension">Of their triggers and rules.</param>
/// <param name="ForeignKeys">In which they take part.</param>
internal sealed record ChangePlan(IReadOnlyList<TableChanges> Tables, Suspension Suspension, IReadOnlyList<ForeignKey> ForeignKeys)
{
    /// <summary>For after all writes.</summary>
    public IEnumerable<Check> Checks => Tables.SelectMany(table => ConstraintChecks.Of(table, ForeignKeys));

    /// <summary>Reads it from the catalogs, once all rows are staged.</summary>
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

    /// <summary>Readers go on. Writers wait before they take their snapshots, so they find a row that was deleted and inserted.</summary>
    public static string Lock(TableChanges table) => $"LOCK TABLE ONLY {table.Target.Table.Sql} IN EXCLUSIVE MODE";
}
