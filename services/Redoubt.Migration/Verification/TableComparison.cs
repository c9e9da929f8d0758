using System.Collections;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;

namespace Redoubt.Migration.Verification;

/// <summary>
/// Compares one table. Both sides stream a hash of every row into buckets. The rows of unequal buckets are read again with their keys,
/// and those that differ are suspects, because the target may only be behind. A suspect is cleared when the target shows a version that
/// the source had meanwhile. It is a difference when the source leaves it alone while the target catches up, and they still disagree.
/// </summary>
internal sealed class TableComparison(
    ComparedTable table, Side source, Side target, Func<Task> catchUp, int batchRows, CancellationToken cancellation)
{
    /// <summary>A bucket takes 24 bytes, so the maximum number of buckets takes 48 MiB.</summary>
    private const int MostBuckets = 1 << 21, RowsInBucket = 4;

    /// <summary>A row that is deleted and inserted again leaves no trace between two reads, so one quiet round proves nothing.</summary>
    private const int QuietRounds = 3, MostRounds = 40, SamplesInRound = 16;

    private readonly int _buckets =
        (int)BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(table.EstimatedRows / RowsInBucket, 64, MostBuckets));

    /// <summary>How many rows the source had.</summary>
    public long Rows { get; private set; }

    /// <summary>The first scans differed. Without a common snapshot, a row whose key keeps changing may then have escaped.</summary>
    public bool WasUnequal { get; private set; }

    /// <summary>Scans both sides once.</summary>
    public async Task<bool> IsEqualAsync() => (await ScanAsync()).Sum() == 0;

    /// <summary>Finds differences until it has more than the wanted number, or all.</summary>
    public async Task<List<(string Row, DifferenceKind Kind)>> RunAsync(int wanted)
    {
        var unequal = await UnequalBucketsAsync();
        List<(Suspect Row, DifferenceKind Kind)> found = [];
        bool any = false;
        foreach (byte[] batch in Batches(unequal))
        {
            any = true;
            found.AddRange((await SettleAsync(await SuspectsAsync(batch))).Take(wanted + 1 - found.Count));
            if (found.Count > wanted)
            {
                break;
            }
        }

        if (found.Count > 0)
        {
            return await NameAsync(found);
        }

        return !any || await CountsAgreeAsync() ? [] : [("", DifferenceKind.RowCount)];
    }

    /// <summary>For each bucket, the number of its rows on both sides together, or 0 if the sides are equal there.</summary>
    private async Task<long[]> UnequalBucketsAsync()
    {
        long[] unequal = await ScanAsync();
        WasUnequal = unequal.Sum() > 0;
        for (long before = long.MaxValue, rows; (rows = unequal.Sum()) > 2L * batchRows && rows < before / 2; before = rows)
        {
            await catchUp();
            long[] again = await ScanAsync();
            for (int i = 0; i < unequal.Length; i++)
            {
                unequal[i] = unequal[i] == 0 ? 0 : again[i];
            }
        }

        return unequal;
    }

    private async Task<long[]> ScanAsync()
    {
        long[] sums = new long[_buckets], rows = new long[_buckets];
        (Rows, _) = await BothAsync((side, token) => side.ReadAsync(
            table.Scan,
            [_buckets - 1],
            row =>
            {
                int bucket = row.GetInt32(0);
                Interlocked.Add(ref sums[bucket], unchecked(side == source ? Side.Hash(row, 1) : -Side.Hash(row, 1)));
                Interlocked.Increment(ref rows[bucket]);
            },
            token));
        for (int i = 0; i < rows.Length; i++)
        {
            rows[i] = sums[i] == 0 ? 0 : rows[i];
        }

        return rows;
    }

    /// <summary>Bitmaps of unequal buckets, each with as many rows as may be in memory.</summary>
    private IEnumerable<byte[]> Batches(long[] unequal)
    {
        for (int next = 0; next < unequal.Length;)
        {
            var chosen = new BitArray(_buckets);
            long rows = 0;
            for (; next < unequal.Length && rows < batchRows; next++)
            {
                chosen[next] = unequal[next] > 0;
                rows += unequal[next];
            }

            if (rows > 0)
            {
                byte[] bitmap = new byte[_buckets / 8];
                chosen.CopyTo(bitmap, 0);
                yield return bitmap;
            }
        }
    }

    private async Task<List<Suspect>> SuspectsAsync(byte[] buckets)
    {
        var (ours, theirs) = await BothAsync(async (side, token) =>
        {
            Dictionary<byte[][], Suspect.Sample> rows = new(KeyComparer.Instance);
            await side.ReadAsync(
                table.Fetch,
                [_buckets - 1, buckets],
                row =>
                {
                    byte[][] key =
                        [.. (table.Key.Count == 0 ? [0] : Enumerable.Range(1, table.Key.Count)).Select(row.GetFieldValue<byte[]>)];
                    ref var sample = ref CollectionsMarshal.GetValueRefOrAddDefault(rows, key, out _);
                    sample = sample.With(Side.Hash(row, 0));
                },
                token);
            return rows;
        });
        return
        [
            .. ours.Keys.Concat(theirs.Keys.Where(key => !ours.ContainsKey(key)))
                .Where(key => ours.GetValueOrDefault(key) != theirs.GetValueOrDefault(key)).Select(key => new Suspect(key)),
        ];
    }

    private async Task<List<(Suspect, DifferenceKind)>> SettleAsync(List<Suspect> suspects)
    {
        List<(Suspect, DifferenceKind)> found = [];
        for (int round = 1; suspects.Count > 0; round++)
        {
            await RoundAsync(suspects, watch: round > QuietRounds);
            suspects.RemoveAll(suspect => suspect.Matched);
            suspects.ForEach(suspect => suspect.EndRound());
            bool Decided(Suspect suspect) => suspect.QuietRounds >= QuietRounds || round == MostRounds;
            found.AddRange(suspects.Where(Decided).Select(suspect => (suspect, suspect.Verdict(suspect.QuietRounds >= QuietRounds))));
            suspects.RemoveAll(Decided);
        }

        return found;
    }

    /// <summary>Reads the source, lets the target catch up, reads the target, and reads the source again.</summary>
    /// <param name="watch">Also reads both sides in turn meanwhile, to meet the versions of rows that change all the time.</param>
    private async Task RoundAsync(List<Suspect> suspects, bool watch)
    {
        await SampleAsync(source, suspects);
        var caughtUp = catchUp();
        try
        {
            for (int i = 0; watch && (i < SamplesInRound || !caughtUp.IsCompleted) && !suspects.TrueForAll(row => row.Matched); i++)
            {
                await SampleAsync(target, suspects);
                await SampleAsync(source, suspects);
                await Task.Delay(i < SamplesInRound ? 0 : 2, cancellation);
            }
        }
        finally
        {
            await caughtUp;
        }

        await SampleAsync(target, suspects);
        await SampleAsync(source, suspects);
    }

    private async Task SampleAsync(Side side, List<Suspect> suspects)
    {
        var samples = new Suspect.Sample[suspects.Count];
        var byHash = table.Key.Count > 0 ? null
            : suspects.Index().ToDictionary(one => BitConverter.ToInt64(one.Item.Key[0]), one => one.Index);
        await side.ReadAsync(
            table.Lookup,
            Columns(suspects),
            row =>
            {
                long hash = Side.Hash(row, 0), i = byHash?[hash] ?? row.GetInt64(2) - 1;
                samples[i] = samples[i].With(hash, row.GetInt64(1));
            },
            cancellation);
        foreach (var (i, suspect) in suspects.Index())
        {
            if (side == source)
            {
                suspect.OnSource(samples[i], maxVersions: Math.Max(2, batchRows / suspects.Count));
            }
            else
            {
                suspect.OnTarget(samples[i]);
            }
        }
    }

    /// <summary>
    /// A row whose key keeps changing is soon gone from both sides under each key, which clears it. If the target lacks it, only the count
    /// shows that: the target's must lie between two of the source's, or on both sides of them in turn.
    /// </summary>
    private async Task<bool> CountsAgreeAsync()
    {
        for (int round = 0, earlier = 0; round < MostRounds; round++)
        {
            long before = await source.CountAsync(table, cancellation);
            await catchUp();
            long theirs = await target.CountAsync(table, cancellation), after = await source.CountAsync(table, cancellation);
            int side = theirs < Math.Min(before, after) ? -1 : theirs > Math.Max(before, after) ? 1 : 0;
            if (side == 0 || side == -earlier)
            {
                return true;
            }

            earlier = side;
        }

        return false;
    }

    private async Task<List<(string, DifferenceKind)>> NameAsync(List<(Suspect Row, DifferenceKind Kind)> found)
    {
        Dictionary<long, string> texts = [];
        foreach (var side in table.Key.Count == 0 ? [source, target] : Array.Empty<Side>())
        {
            await side.ReadAsync(
                table.Texts, Columns([.. found.Select(one => one.Row)]),
                row => texts[Side.Hash(row, 0)] = Printable(row.GetFieldValue<byte[]>(1)), cancellation);
        }

        string Name(byte[][] key) => table.Key.Count == 0 ? texts.GetValueOrDefault(BitConverter.ToInt64(key[0]), "(since deleted)")
            : $"({string.Join(", ", table.Key.Select(column => column.Name))})=({string.Join(", ", key.Select(Printable))})";
        return [.. found.Select(one => (Row: Name(one.Row.Key), one.Kind)).OrderBy(one => one.Row, StringComparer.Ordinal)];
    }

    /// <summary>Text of another encoding than UTF-8 gets the escapes of a string constant, such as <c>\xe9</c>.</summary>
    private static string Printable(byte[] text) => Utf8.IsValid(text) ? Encoding.UTF8.GetString(text)
        : string.Concat(text.Select(one => one < 0x80 ? new string((char)one, 1) : @"\x" + Convert.ToHexStringLower([one])));

    /// <summary>An array of values for each column of the key.</summary>
    private static object[] Columns(List<Suspect> suspects) =>
        [.. Enumerable.Range(0, suspects[0].Key.Length).Select(i => (object)suspects.Select(suspect => suspect.Key[i]).ToArray())];

    /// <summary>Runs the same work on both sides at once. The failure of one ends the other.</summary>
    private async Task<(T Source, T Target)> BothAsync<T>(Func<Side, CancellationToken, Task<T>> work)
    {
        var results = new T[2];
        await Parallel.ForAsync(
            0, 2, new ParallelOptions { CancellationToken = cancellation, MaxDegreeOfParallelism = 2 },
            async (i, token) => results[i] = await work(i == 0 ? source : target, token));
        return (results[0], results[1]);
    }

    private sealed class KeyComparer : IEqualityComparer<byte[][]>
    {
        public static readonly KeyComparer Instance = new();

        public bool Equals(byte[][]? x, byte[][]? y) => x!.Zip(y!).All(pair => pair.First.AsSpan().SequenceEqual(pair.Second));

        public int GetHashCode(byte[][] obj)
        {
            var hash = default(HashCode);
            foreach (byte[] column in obj)
            {
                hash.AddBytes(column);
            }

            return hash.ToHashCode();
        }
    }
}
