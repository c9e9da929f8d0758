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
internal sealed class RowReader(NpgsqlConnection earlierSession, NpgsqlConnection laterSession) : IAsyncDisposable
{
    private const string Session = """
        SET enable_seqscan = off; SET enable_tidscan = on; SET enable_sort = on; SET max_parallel_workers_per_gather = 0;
        SET temp_file_limit = -1; SET work_mem = '16MB'
        """;

    /// <summary>The earlier state's session, which is free while no rows are being read.</summary>
    public NpgsqlConnection Before => earlierSession;

    /// <summary>The later state's session, which is free while no rows are being read.</summary>
    public NpgsqlConnection After => laterSession;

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

    /// <summary>Runs the same query in both states concurrently.</summary>
    public async Task<(T Before, T After)> BothAsync<T>(Func<NpgsqlConnection, Task<T>> read)
    {
        var both = await Task.WhenAll(read(Before), read(After));
        return (both[0], both[1]);
    }

    public async Task<List<TablePair>> TablesAsync(CancellationToken cancellation)
    {
        var (before, after) = await BothAsync(state => TableCatalog.ReadAsync(state, cancellation));
        return TablePair.Of(before, after);
    }

    public async Task<List<TablePair>> TablesAsync(IReadOnlyCollection<FileId> files, CancellationToken cancellation)
    {
        var oids = await After.OidsAsync(
            "SELECT r::oid FROM unnest($1::text::oid[], $2::text::oid[]) f (s, n), pg_filenode_relation(s, n) r WHERE r::oid >= 16384",
            cancellation, TableCatalog.Oids(files.Select(file => file.Tablespace)), TableCatalog.Oids(files.Select(file => file.Number)));
        return await PairAsync(oids, cancellation);
    }

    /// <summary>The tables with these OIDs that either state has, which may be catalogs.</summary>
    public async Task<List<TablePair>> PairAsync(IEnumerable<uint> oids, CancellationToken cancellation)
    {
        var (before, after) = await BothAsync(state => TableCatalog.ReadAsync(state, oids, cancellation));
        return TablePair.Of(before, after);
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
            int order = has switch
            {
                [false, _] => 1,
                [_, false] => -1,
                _ => string.CompareOrdinal(before.Current.Key, after.Current.Key),
            };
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
                $"Table {table.Display} has a value that cannot be converted to UTF-8 ({e.MessageText})",
                "use \"recover table\" or a branch to read it.", e);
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
            int order = (hasBefore, hasAfter) switch
            {
                (false, _) => 1,
                (_, false) => -1,
                _ => Position(old).CompareTo(Position(now)),
            };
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
                values[i] = reader.Text(i + 4);
            }

            uint xmin = uint.Parse(reader.GetString(2), CultureInfo.InvariantCulture);
            var row = new Row(reader.GetString(1), xmin, values) { Inexact = reader.Text(3) };
            yield return (reader.GetString(0), row);
        }
    }
}
