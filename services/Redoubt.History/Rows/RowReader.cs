using System.Globalization;
using System.Runtime.CompilerServices;
using Npgsql;
using NpgsqlTypes;
using Redoubt.History.Changes;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Rows;

/// <summary>
/// Reads the rows that differ between two states of a database, one table at a time. It first compares tuple IDs and <c>xmin</c> in the
/// changed blocks, and then reads only the versions that one state lacks. Both servers sort those, and it merges the two streams.
/// </summary>
internal sealed class RowReader : IAsyncDisposable
{
    private const string Session = """
        SET enable_seqscan = off; SET enable_tidscan = on; SET enable_sort = on; SET max_parallel_workers_per_gather = 0;
        SET temp_file_limit = -1; SET work_mem = '16MB'
        """;

    private RowReader(NpgsqlConnection before, NpgsqlConnection after) => (Before, After) = (before, after);

    /// <summary>The earlier state's session, which is free while no rows are being read.</summary>
    public NpgsqlConnection Before { get; }

    /// <summary>The later state's session, which is free while no rows are being read.</summary>
    public NpgsqlConnection After { get; }

    /// <summary>Neither state descends from the other, as across an in-place restore, so equal tuple IDs prove nothing.</summary>
    public bool AreUnrelated { get; set; }

    /// <summary>With more versions than this in one table, all rows of the changed blocks are sorted instead.</summary>
    public int MostTuples { get; set; } = 1_000_000;

    /// <summary>Connects to two states, which nobody changes meanwhile.</summary>
    public static async Task<RowReader> OpenAsync(Database before, Database after, CancellationToken cancellation)
    {
        var first = await before.OpenAsync(cancellation);
        try
        {
            return new RowReader(first, await after.OpenAsync(cancellation));
        }
        catch
        {
            await first.DisposeAsync();
            throw;
        }
    }

    /// <summary>All that <see cref="TableCatalog"/> finds in either state.</summary>
    public async Task<List<TablePair>> TablesAsync(CancellationToken cancellation)
    {
        var both = await Task.WhenAll(TableCatalog.ReadAsync(Before, cancellation), TableCatalog.ReadAsync(After, cancellation));
        return TablePair.Of(both[0], both[1]);
    }

    /// <summary>Those that have one of some files in the later state.</summary>
    public async Task<List<TablePair>> TablesAsync(IReadOnlyCollection<FileId> files, CancellationToken cancellation)
    {
        var oids = await After.RowsAsync(
            "SELECT r::oid FROM unnest($1::text::oid[], $2::text::oid[]) f (s, n), pg_filenode_relation(s, n) r WHERE r::oid >= 16384",
            row => row.GetFieldValue<uint>(0), cancellation,
            TableCatalog.Oids(files.Select(file => file.Tablespace)), TableCatalog.Oids(files.Select(file => file.Number)));
        var both = await Task.WhenAll(
            TableCatalog.ReadAsync(Before, oids, cancellation), TableCatalog.ReadAsync(After, oids, cancellation));
        return TablePair.Of(both[0], both[1]);
    }

    /// <summary>The rows of the table itself, without partitions or children, in the order of their keys' texts.</summary>
    /// <exception cref="HistoryException">A value cannot be expressed in UTF-8.</exception>
    public IAsyncEnumerable<RowChange> ReadAsync(TablePair pair, ChangedBlocks changed, CancellationToken cancellation) =>
        ReadAsync(pair, changed, byVersion: false, cancellation);

    /// <summary>With <paramref name="byVersion"/>, a row differs exactly if it was written, whatever its texts are.</summary>
    public async IAsyncEnumerable<RowChange> ReadAsync(
        TablePair pair, ChangedBlocks changed, bool byVersion, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (!AreUnrelated && !pair.MayDiffer(changed))
        {
            yield break;
        }

        await Task.WhenAll(Before.ExecuteAsync(Session, cancellation), After.ExecuteAsync(Session, cancellation));
        bool shares = (byVersion ? pair.SharesFile : pair.SharesTuples) && !AreUnrelated;
        var ranges = RowQueries.Ranges((shares ? changed.Of(pair.Table.File!.Value) : null) ?? RowQueries.Whole);
        var tuples = shares ? await VersionsAsync(pair, ranges, cancellation) : null;
        await using var before = ValuesAsync(pair, true, tuples?.Before ?? ranges, tuples is null, byVersion, cancellation)
            .GetAsyncEnumerator(cancellation);
        await using var after = ValuesAsync(pair, false, tuples?.After ?? ranges, tuples is null, byVersion, cancellation)
            .GetAsyncEnumerator(cancellation);
        bool[] has = await Task.WhenAll(before.MoveNextAsync().AsTask(), after.MoveNextAsync().AsTask());
        while (has[0] || has[1])
        {
            int order = !has[0] ? 1 : !has[1] ? -1 : string.CompareOrdinal(before.Current.Key, after.Current.Key);
            if (order != 0 || pair.UnknownColumns.Count > 0 || Differ(before.Current.Row, after.Current.Row, byVersion))
            {
                yield return new RowChange(order <= 0 ? before.Current.Row : null, order >= 0 ? after.Current.Row : null);
            }

            has[0] = order <= 0 ? await before.MoveNextAsync() : has[0];
            has[1] = order >= 0 ? await after.MoveNextAsync() : has[1];
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Before.DisposeAsync();
        await After.DisposeAsync();
    }

    private static bool Differ(Row old, Row now, bool byVersion) =>
        byVersion ? old.Xmin != now.Xmin : old.Inexact != now.Inexact || !old.Values.AsSpan().SequenceEqual(now.Values);

    private static long Position(NpgsqlTid tid) => ((long)tid.BlockNumber << 16) | tid.OffsetNumber;

    private static async Task<bool> NextAsync(Func<Task<bool>> step, Table table)
    {
        try
        {
            return await step();
        }
        catch (PostgresException e)
            when (e.SqlState is PostgresErrorCodes.CharacterNotInRepertoire or PostgresErrorCodes.UntranslatableCharacter)
        {
            throw new HistoryException(
                $"Table {table.Display} has a value that cannot be converted to UTF-8 ({e.MessageText}); "
                + "use \"recover table\" or a branch to read it.",
                e);
        }
    }

    /// <summary>The tuples that only one state shows; null if they are too many.</summary>
    private async Task<(NpgsqlTid[] Before, NpgsqlTid[] After)?> VersionsAsync(
        TablePair pair, NpgsqlTid[] ranges, CancellationToken cancellation)
    {
        await using var first = RowQueries.Command(Before, RowQueries.Versions(pair.Before!), ranges);
        await using var second = RowQueries.Command(After, RowQueries.Versions(pair.After!), ranges);
        await using var before = await first.ExecuteReaderAsync(cancellation);
        await using var after = await second.ExecuteReaderAsync(cancellation);
        List<NpgsqlTid> gone = [], come = [];
        bool hasBefore = await before.ReadAsync(cancellation), hasAfter = await after.ReadAsync(cancellation);
        while (hasBefore || hasAfter)
        {
            var old = hasBefore ? before.GetFieldValue<NpgsqlTid>(0) : default;
            var now = hasAfter ? after.GetFieldValue<NpgsqlTid>(0) : default;
            int order = !hasBefore ? 1 : !hasAfter ? -1 : Position(old).CompareTo(Position(now));
            bool differs = order != 0 || before.GetFieldValue<uint>(1) != after.GetFieldValue<uint>(1);
            if (differs && order <= 0)
            {
                gone.Add(old);
            }

            if (differs && order >= 0)
            {
                come.Add(now);
            }

            if (gone.Count + come.Count > MostTuples)
            {
                return null;
            }

            hasBefore = order <= 0 ? await before.ReadAsync(cancellation) : hasBefore;
            hasAfter = order >= 0 ? await after.ReadAsync(cancellation) : hasAfter;
        }

        return (gone.ToArray(), come.ToArray());
    }

    private async IAsyncEnumerable<(string Key, Row Row)> ValuesAsync(
        TablePair pair, bool earlier, NpgsqlTid[] tids, bool areRanges, bool byVersion,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        if ((earlier ? pair.Before : pair.After) is not { HasRows: true } table || tids.Length == 0)
        {
            yield break;
        }

        var session = earlier ? Before : After;
        bool isUtf8 = session.PostgresParameters["server_encoding"] == "UTF8";
        await using var command = RowQueries.Command(session, RowQueries.Values(pair, earlier, areRanges, byVersion, isUtf8), tids);
        command.AllResultTypesAreUnknown = true;
        NpgsqlDataReader? opened = null;
        await NextAsync(async () => (opened = await command.ExecuteReaderAsync(cancellation)).HasRows, table);
        await using var reader = opened!;
        Func<Task<bool>> read = () => reader.ReadAsync(cancellation);
        while (await NextAsync(read, table))
        {
            string?[] values = new string?[pair.Columns.Count];
            for (int i = 0; i < values.Length; i++)
            {
                values[i] = reader.IsDBNull(i + 4) ? null : reader.GetString(i + 4);
            }

            var row = new Row(reader.GetString(1), uint.Parse(reader.GetString(2), CultureInfo.InvariantCulture), values)
            {
                Inexact = reader.IsDBNull(3) ? null : reader.GetString(3),
            };
            yield return (reader.GetString(0), row);
        }
    }
}
