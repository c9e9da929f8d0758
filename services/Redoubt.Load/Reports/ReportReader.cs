using Redoubt.Control.Load;
using Redoubt.Load.Files;
using Redoubt.Load.Samples;

namespace Redoubt.Load.Reports;

/// <summary>Answers a <see cref="LoadQuery"/> from the files of all storage copies. Equal files are fetched once.</summary>
public sealed class ReportReader(IReadOnlyList<ILoadCopy> copies, TimeProvider time)
{
    private const int MostPoints = 10_000;

    /// <summary>How long to wait for the other copies once a majority has answered. The newest seconds are on only two copies.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(300);

    /// <exception cref="FormatException">The query is wrong; the message is a sentence.</exception>
    /// <exception cref="IOException">No copy answers; the message is a sentence.</exception>
    public async Task<LoadReport> ReadAsync(LoadQuery query, CancellationToken cancellation)
    {
        long now = time.GetUtcNow().ToUnixTimeSeconds(), from = query.From.ToUnixTimeSeconds();
        long to = Math.Min(now, query.To?.ToUnixTimeSeconds() ?? now);
        string? problem = query switch
        {
            _ when from < 0 => "The range begins before 1970; choose a later start.",
            _ when from > now => "The range begins in the future; choose an earlier start.",
            _ when query.To <= query.From => "The range does not end after its start; choose an earlier start.",
            { Points: < 1 or > MostPoints } => $"A report has 1 to {MostPoints} points, not {query.Points}.",
            _ when !Enum.IsDefined(query.By) => "The load is split by wait, query, user or application.",
            _ => null,
        };
        if (problem is not null)
        {
            throw new FormatException(problem);
        }

        to = Math.Max(to, from + 1);
        var listings = await ListAsync(cancellation).ConfigureAwait(false);
        var wanted = Choose(listings, from / 60, (to - 1) / 60);
        bool hasSeconds = !wanted.Exists(w => !w.Header.HasSeconds && w.Header.Last >= from / 60 && w.Header.First * 60 < to);
        var builder = new ReportBuilder(query, from, to, now, hasSeconds);
        long hour = 0;
        int unread = 0;
        List<Minute> minutes = [];
        foreach (var chunk in wanted.Chunk(ILoadCopy.MaxNames))
        {
            var files = await FetchAsync(chunk, cancellation).ConfigureAwait(false);
            foreach (var file in chunk)
            {
                if (file.Header.Hour != hour)
                {
                    Minute.Merge(minutes).ForEach(builder.Add);
                    hour = file.Header.Hour;
                    minutes = [];
                }

                var read = files.TryGetValue(file, out var bytes) ? TryRead(bytes) : null;
                unread += read is null ? 1 : 0;
                minutes.AddRange(read ?? []);
            }
        }

        Minute.Merge(minutes).ForEach(builder.Add);
        List<string> warnings = [];
        if (listings.Count <= copies.Count / 2)
        {
            warnings.Add($"Only {listings.Count} of {copies.Count} storage copies answered, so samples may be missing.");
        }

        if (unread > 0)
        {
            warnings.Add($"No storage copy could read {unread} of the load history's files, so their samples are missing.");
        }

        return builder.Build(warnings);
    }

    private static IReadOnlyList<Minute>? TryRead(ReadOnlyMemory<byte> file)
    {
        try
        {
            return LoadFile.Read(file.Span);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>The files of a range of minutes, and a primary's nearest on both sides, which explain a gap at its edge.</summary>
    private static List<Wanted> Choose(List<(ILoadCopy Copy, IReadOnlyList<LoadHeader> Headers)> listings, long first, long last)
    {
        var all = listings.SelectMany(l => l.Headers.Select(header => (Header: header, l.Copy))).ToList();
        var primaries = all.Select(f => f.Header).Where(h => h.HasPrimary).ToList();
        long before = primaries.Where(h => h.Last < first).Select(h => h.Last).DefaultIfEmpty(-1).Max();
        long after = primaries.Where(h => h.First > last).Select(h => h.First).DefaultIfEmpty(-1).Min();
        return
        [
            .. all.Where(f => (f.Header.Last >= first && f.Header.First <= last) || f.Header.Last == before || f.Header.First == after)
                .GroupBy(f => (f.Header.Name, f.Header.HasSeconds ? 0 : f.Header.Digest))
                .Select(same => new Wanted(same.First().Header, [.. same.OrderByDescending(f => f.Header.Progress).Select(f => f.Copy)]))
                .OrderBy(w => w.Header.First),
        ];
    }

    /// <summary>Fetches the files. Each round asks the next holder of every file that is still missing.</summary>
    private static async Task<Dictionary<Wanted, ReadOnlyMemory<byte>>> FetchAsync(Wanted[] wanted, CancellationToken cancellation)
    {
        Dictionary<Wanted, ReadOnlyMemory<byte>> files = [];
        for (int turn = 0; Array.FindAll(wanted, w => !files.ContainsKey(w) && turn < w.Holders.Length) is [_, ..] missing; turn++)
        {
            foreach (var ofCopy in missing.GroupBy(w => w.Holders[turn]))
            {
                try
                {
                    var got = await ofCopy.Key.GetAsync([.. ofCopy.Select(w => w.Header.Name)], cancellation).ConfigureAwait(false);
                    foreach (var (file, bytes) in ofCopy.Zip(got).Where(f => !f.Second.IsEmpty))
                    {
                        files[file] = bytes;
                    }
                }
                catch (IOException)
                {
                    // The next holder is asked.
                }
            }
        }

        return files;
    }

    private async Task<List<(ILoadCopy Copy, IReadOnlyList<LoadHeader> Headers)>> ListAsync(CancellationToken cancellation)
    {
        var calls = copies.Select(copy => copy.ListAsync(cancellation)).ToArray();
        int answers = 0;
        await foreach (var call in Task.WhenEach(calls).ConfigureAwait(false))
        {
            if (call.IsCompletedSuccessfully && ++answers > copies.Count / 2)
            {
                await ((Task)Task.WhenAll(calls)).WaitAsync(Grace, time, cancellation)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                break;
            }
        }

        cancellation.ThrowIfCancellationRequested();
        return answers > 0 ? [.. copies.Zip(calls).Where(c => c.Second.IsCompletedSuccessfully).Select(c => (c.First, c.Second.Result))]
            : throw new IOException(calls.Select(c => c.Exception?.InnerException?.Message).GroupBy(m => m).MaxBy(m => m.Count())!.Key);
    }

    /// <summary>A file to fetch, and the copies that have it. The copy with the fullest version is first.</summary>
    private sealed record Wanted(LoadHeader Header, ILoadCopy[] Holders);
}
