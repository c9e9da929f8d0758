using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Verification;

/// <summary>
/// Compares every replicated row while the source takes writes. It needs only the right to read. Sequences, large objects, unlogged
/// tables and materialized views are copied at the cutover, and are not compared.
/// </summary>
/// <param name="target">The subscriber, which must have finished the first copy of all tables.</param>
/// <param name="catchUp">Waits until a database of the target shows all that the source had committed before the call.</param>
public sealed class RowVerifier(Server source, Server target, Func<string, CancellationToken, Task> catchUp)
{
    /// <summary>The result names at most this many differences.</summary>
    public const int Limit = 100;

    /// <summary>Called after each table with the numbers of tables and rows that are done.</summary>
    public Action<int, long>? Progress { get; init; }

    /// <summary>How many rows' keys are in memory at once. More are read in further scans.</summary>
    public int BatchRows { get; init; } = 200_000;

    /// <summary>A table that is being written is compared in <see cref="AlignedSnapshots"/>, or else only listed as changing.</summary>
    internal bool Aligns { get; init; }

    /// <summary>The tables to compare; null: all.</summary>
    internal IReadOnlyCollection<(string Database, string Table)>? Only { get; init; }

    /// <exception cref="CliException">A server is lost, or refuses to show all rows.</exception>
    public async Task<VerifyResult> RunAsync(IReadOnlyList<string> databases, CancellationToken cancellation)
    {
        List<RowDifference> differences = [];
        List<(string Database, string Table)> changing = [];
        (int tables, long rows) = (0, 0);
        foreach (string database in databases.Where(name => Only?.Any(one => one.Database == name) ?? true)
            .TakeWhile(_ => differences.Count <= Limit))
        {
            await using var from = await Side.OpenAsync(source, database, cancellation);
            await using var to = await Side.OpenAsync(target, database, cancellation);
            string encoding = from.Encoding == to.Encoding ? from.Encoding : "UTF8"; // not every byte of WIN1252 has a character
            string[] unlike = await from.UnlikeAsync(to, cancellation);
            var copies = (await to.TablesAsync(encoding, unlike, cancellation)).ToDictionary(table => Statements.Plain(table.Name));
            await catchUp(database, cancellation);
            var originals = await from.TablesAsync(encoding, unlike, cancellation);
            await from.ShareSearchPathAsync(to, cancellation);
            foreach (var table in originals.TakeWhile(_ => differences.Count <= Limit))
            {
                if (!copies.Remove(Statements.Plain(table.Name), out var copy)
                    || !copy.Columns.Select(Statements.Plain).SequenceEqual(table.Columns.Select(Statements.Plain)))
                {
                    differences.Add(new RowDifference(database, table.Name, "", DifferenceKind.Table));
                    continue;
                }

                if (Only?.Contains((database, table.Name)) == false)
                {
                    continue;
                }

                var comparison = new TableComparison(
                    table, from, to, () => Aligns ? Task.CompletedTask : catchUp(database, cancellation), BatchRows, cancellation);
                var snapshots = new AlignedSnapshots(from, to, token => catchUp(database, token), cancellation);
                var found = await FindAsync(table, comparison, snapshots, Limit - differences.Count);
                differences.AddRange((found ?? []).Select(one => new RowDifference(database, table.Name, one.Row, one.Kind)));
                if (found is null || (found.Count == 0 && comparison.WasUnequal))
                {
                    changing.Add((database, table.Name));
                }

                tables++;
                rows += comparison.Rows;
                Progress?.Invoke(tables, rows);
            }

            differences.AddRange(copies.Keys.Select(name => new RowDifference(database, name, "", DifferenceKind.Table)));
        }

        return new VerifyResult(tables, rows, [.. differences.Take(Limit)], differences.Count > Limit) { Changing = changing };
    }

    /// <returns>Null: the snapshots could not be aligned.</returns>
    private async Task<List<(string Row, DifferenceKind Kind)>?> FindAsync(
        ComparedTable table, TableComparison comparison, AlignedSnapshots snapshots, int limit)
    {
        if (!Aligns)
        {
            return await comparison.RunAsync(limit);
        }

        // Writers wait for an alignment, so a plain comparison is tried first. The tables in Only are known to need the alignment.
        return Only is null && await comparison.IsEqualAsync() ? [] : await snapshots.TryRunAsync(table, () => comparison.RunAsync(limit));
    }
}
