using Redoubt.History.Rows;
using Redoubt.History.Schemas;
using Redoubt.History.Servers;

namespace Redoubt.History.Diff;

/// <summary>The differences in a database that both states have. Rows are read on demand.</summary>
internal sealed class DatabaseDiff(StatePair states, RowReader reader, List<TablePair> pairs, bool isWhole) : IAsyncDisposable
{
    public StatePair States { get; } = states;

    public RowReader Reader { get; } = reader;

    public List<TablePair> Pairs { get; } = pairs;

    /// <summary>No <c>--table</c> limits the comparison.</summary>
    public bool IsWhole { get; } = isWhole;

    public List<SchemaChange> Schema { get; private set; } = [];

    /// <summary>The schema dumps of both states; null if no catalog has changed, or if <c>pg_dump</c> is not installed.</summary>
    public (List<DumpEntry> Before, List<DumpEntry> After)? Dumps { get; private set; }

    public List<SequenceChange> Sequences { get; private set; } = [];

    /// <summary>Sequences that count as unchanged; see <see cref="SequenceChange.IsReturn"/>.</summary>
    public List<SequenceChange> Returned { get; private set; } = [];

    public List<LargeObjectChange> LargeObjects { get; private set; } = [];

    /// <summary>The OIDs of the rewritten tables with an added or altered column, if its effect on the old rows is not known.</summary>
    public HashSet<uint> Converted { get; } = [];

    /// <summary>The tables and materialized views whose rows may differ.</summary>
    public IEnumerable<TablePair> Tables => Pairs.Where(pair => ReasonAgainst(pair) is null
        && (pair.MayDiffer(States.Changed) || (States.AreUnrelated && pair.Table.HasRows)));

    /// <summary>The tables whose rows no past state has, with the reason: <c>unlogged</c> or <c>foreign</c>.</summary>
    public IEnumerable<(Table Table, string Reason)> NotCompared =>
        from pair in Pairs let reason = ReasonAgainst(pair) where reason is not null select (pair.Table, reason);

    /// <summary>Null if neither state has <paramref name="table"/>.</summary>
    public static async Task<DatabaseDiff?> OpenAsync(StatePair states, string? table, CancellationToken cancellation)
    {
        RowReader? reader = await RowReader.OpenAsync(states.Before!, states.After!, cancellation);
        try
        {
            reader.AreUnrelated = states.AreUnrelated;
            var choice = table is null ? null : await TableChoice.FindAsync(reader, table, cancellation);
            if (table is not null && choice is null)
            {
                return null;
            }

            var diff = new DatabaseDiff(states, reader, choice?.Pairs ?? await reader.TablesAsync(cancellation), choice is null);
            if (await SchemaComparison.MayDifferAsync(reader, states.Changed, cancellation))
            {
                await diff.CompareSchemasAsync(choice, cancellation);
                await diff.FollowRewritesAsync(cancellation);
            }

            var moved = await SequenceChange.ReadAsync(reader, diff.Pairs, states.Changed, cancellation);
            diff.Sequences = moved.FindAll(one => !one.IsReturn);
            diff.Returned = moved.FindAll(one => one.IsReturn);
            diff.LargeObjects = diff.IsWhole ? await LargeObjectChange.ReadAsync(reader, states.Changed, cancellation) : [];
            reader = null;
            return diff;
        }
        finally
        {
            await (reader?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
    }

    public IAsyncEnumerable<RowChange> RowsAsync(TablePair pair, CancellationToken cancellation) =>
        Reader.ReadAsync(pair, States.Changed, cancellation);

    /// <summary>Whether anything differs. It stops reading at the first table that does.</summary>
    public async Task<bool> DiffersAsync(CancellationToken cancellation) =>
        Schema.Count + Sequences.Count + LargeObjects.Count + Converted.Count > 0
        || await Tables.ToAsyncEnumerable().AnyAsync((pair, token) => RowsAsync(pair, token).AnyAsync(token), cancellation);

    /// <summary>The names of the tables for which an extension stores rows outside the table's own file, in either state.</summary>
    public async Task<List<string>> ElsewhereAsync(CancellationToken cancellation)
    {
        var tables = Pairs.ConvertAll(pair => pair.Table.Oid);
        var (before, after) = await Reader.BothAsync(state => ExtensionStorage.ElsewhereAsync(state, tables, cancellation));
        return [.. before.Union(after)];
    }

    public ValueTask DisposeAsync() => Reader.DisposeAsync();

    private static string? ReasonAgainst(TablePair pair) => pair switch
    {
        { Table.Kind: 'f' } => "foreign",
        { Table.Kind: 'r' } when pair.Table.IsUnlogged || pair.Before is { IsUnlogged: true } => "unlogged",
        _ => null,
    };

    private async Task FollowRewritesAsync(CancellationToken cancellation)
    {
        for (int i = 0; i < Pairs.Count; i++)
        {
            if (Pairs[i] is { Before: { Kind: 'r' } then, After: { } now } && then.File != now.File)
            {
                var rewrite = await Rewrite.ReadAsync(Reader.Before, then, Reader.After, now, cancellation);
                Pairs[i] = new TablePair(then, rewrite.Table)
                {
                    UnknownColumns =
                        [.. now.Columns.Where(column => rewrite.Unknown.Contains(column.Number) && then.Column(column.Number) is null)],
                };
                if (rewrite.Unknown.Count > 0)
                {
                    Converted.Add(now.Oid);
                }
            }
        }
    }

    private async Task CompareSchemasAsync(TableChoice? choice, CancellationToken cancellation)
    {
        async Task<List<DumpEntry>> DumpAsync(Database database, Func<TablePair, Table?> side)
        {
            List<DumpEntry> entries = [];
            foreach (var root in choice is null ? [null] : Pairs.Select(side).Where(t => t is not null && choice.Roots.Contains(t.Oid)))
            {
                entries.AddRange(await DumpArchive.ReadAsync(database, root, cancellation));
            }

            return [.. entries.DistinctBy(entry => entry.Key)];
        }

        if (DumpArchive.IsAvailable(States.After!))
        {
            var both = await Task.WhenAll(DumpAsync(States.Before!, pair => pair.Before), DumpAsync(States.After!, pair => pair.After));
            Dumps = (both[0], both[1]);
            Schema = SchemaComparison.Compare(both[0], both[1], sharesOids: true);
        }
        else
        {
            var names = Pairs.SelectMany(pair => (Table?[])[pair.Before, pair.After]).OfType<Table>().Select(one => $" {one.Display}");
            Schema = (await SchemaComparison.FromCatalogsAsync(Reader, cancellation))
                .FindAll(change => IsWhole || names.Any(name => change.Name.EndsWith(name, StringComparison.Ordinal)));
        }

        Schema.AddRange(SchemaComparison.ReplacedColumns(Pairs));
    }
}
