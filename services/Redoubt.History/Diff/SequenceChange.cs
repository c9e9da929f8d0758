using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Diff;

/// <summary>A sequence whose position differs.</summary>
/// <param name="Sequence">In the later state.</param>
/// <param name="Before">Null: it does not exist yet.</param>
/// <param name="After">Its <c>last_value</c> and <c>is_called</c>.</param>
internal sealed record SequenceChange(Table Sequence, (long Value, bool IsCalled)? Before, (long Value, bool IsCalled) After)
{
    private const int Batch = 100;

    /// <summary>It reads every sequence, because one changes in place and has a single page.</summary>
    public static async Task<List<SequenceChange>> ReadAsync(RowReader reader, IEnumerable<TablePair> pairs, CancellationToken cancellation)
    {
        TablePair[] sequences = [.. pairs.Where(pair => pair.After is { Kind: 'S', IsUnlogged: false })];
        var both = await Task.WhenAll(
            PositionsAsync(reader.Before, [.. sequences.Select(pair => pair.Before)], cancellation),
            PositionsAsync(reader.After, [.. sequences.Select(pair => pair.After)], cancellation));
        return
        [
            .. sequences.Select((pair, i) => new SequenceChange(pair.Table, both[0][i], both[1][i]!.Value))
                .Where(change => change.Before is null ? change.After.IsCalled : change.Before != change.After),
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
