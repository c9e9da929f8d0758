using Npgsql;
using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Diff;

/// <summary>A sequence whose position differs.</summary>
/// <param name="Before">Null: it does not exist yet.</param>
/// <param name="After">Its <c>last_value</c> and <c>is_called</c>.</param>
internal sealed record SequenceChange(Table Sequence, (long Value, bool IsCalled)? Before, (long Value, bool IsCalled) After)
{
    /// <summary>How many values are logged ahead, in addition to the cache (SEQ_LOG_VALS, commands/sequence.c).</summary>
    public const int LoggedAhead = 32;

    private const int Batch = 100;

    /// <summary>The sequence went back by no more than the values that its WAL record had reserved, as it does at a clean stop.</summary>
    public bool IsReturn =>
        KeepsFile && Before is { IsCalled: true } && After.IsCalled && Steps < 0 && -Steps < (Int128)Cache + LoggedAhead;

    /// <summary>Sets the later position. If the change is an advance, a sequence that is already further is not set back.</summary>
    public string Statement =>
        $"SELECT setval({SqlText.Literal(Sequence.Sql)}, {After.Value}, {(After.IsCalled ? "true" : "false")})"
        + $" FROM {Sequence.Sql} WHERE {ScriptChecks.AllPassed}"
        + (HasAdvanced ? $" AND last_value {(Increment > 0 ? "<=" : ">=")} {After.Value}" : "");

    /// <summary>Whether calls of <c>nextval</c> explain the change.</summary>
    public bool HasAdvanced =>
        After.IsCalled && Before is var (value, _) && (Increment > 0 ? value <= After.Value : value >= After.Value);

    /// <summary>Whether the sequence was set back, or is new, so that it may hand out values that are already in use.</summary>
    public bool GoesBack => !HasAdvanced && Steps <= 0;

    private long Increment { get; init; } = 1;

    private long Cache { get; init; } = 1;

    /// <summary>False after <c>ALTER SEQUENCE</c> or <c>RESTART IDENTITY</c>, which give the sequence a new file.</summary>
    private bool KeepsFile { get; init; }

    /// <summary>From the earlier value to the later one, in increments.</summary>
    private Int128 Steps => Before is var (value, _) ? ((Int128)After.Value - value) / Increment : 0;

    public static async Task<List<SequenceChange>> ReadAsync(
        RowReader reader, IEnumerable<TablePair> pairs, ChangedBlocks changed, CancellationToken cancellation)
    {
        TablePair[] sequences =
        [
            .. pairs.Where(pair => pair.After is { Kind: 'S', IsUnlogged: false, File: { } file }
                && (pair.Before?.File != file || changed.Of(file) is not { Count: 0 })),
        ];
        if (sequences.Length == 0)
        {
            return [];
        }

        var both = await Task.WhenAll(
            PositionsAsync(reader.Before, [.. sequences.Select(pair => pair.Before)], cancellation),
            PositionsAsync(reader.After, [.. sequences.Select(pair => pair.After)], cancellation));
        var options = (await reader.After.RowsAsync(
            "SELECT format('%I.%I', nspname, relname), seqincrement, seqcache "
                + "FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid JOIN pg_namespace n ON n.oid = relnamespace",
            row => (row.GetString(0), (Increment: row.GetInt64(1), Cache: row.GetInt64(2))), cancellation)).ToDictionary();
        return
        [
            .. sequences.Select((pair, i) => new SequenceChange(pair.Table, both[0][i], both[1][i]!.Value)
            {
                Increment = options[pair.Table.Display].Increment,
                Cache = options[pair.Table.Display].Cache,
                KeepsFile = pair.Before?.File == pair.Table.File,
            }).Where(change => change.Before is null ? change.After.IsCalled : change.Before != change.After),
        ];
    }

    private static async Task<(long, bool)?[]> PositionsAsync(NpgsqlConnection session, Table?[] sequences, CancellationToken cancellation)
    {
        var positions = new (long, bool)?[sequences.Length];
        foreach (var batch in sequences.Index().Where(one => one.Item is not null).Chunk(Batch))
        {
            string sql = string.Join(" UNION ALL ", batch.Select(one => $"SELECT {one.Index}, last_value, is_called FROM {one.Item!.Sql}"));
            await session.RowsAsync(sql, row => positions[row.GetInt32(0)] = (row.GetInt64(1), row.GetBoolean(2)), cancellation, 0);
        }

        return positions;
    }
}
