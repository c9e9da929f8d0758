using System.Globalization;
using Redoubt.History.Changes;
using Redoubt.History.Servers;
using Redoubt.History.Undo;

namespace Redoubt.History.Tests.Undo;

/// <summary>The history of a stock server's database: a copy of it after each commit that a test reports.</summary>
internal sealed class StockTimeline(Database live) : ITimeline, IAsyncDisposable
{
    private readonly List<(ulong Lsn, Database State)> _states = [];
    private readonly List<(Commit Commit, ulong NextXid)> _commits = [];
    private ulong _end = 0x1_0000_0000, _catalogEnd;

    /// <summary>How many pairs of states were opened.</summary>
    public int Opened { get; private set; }

    public Database At(ulong lsn) => _states.FindLast(state => state.Lsn <= lsn).State;

    /// <summary>Keeps the present as the state before the next commit.</summary>
    public async Task KeepAsync() => _states.Add((_end + 1, await StockServers.CopyAsync(live)));

    /// <summary>Runs statements in a transaction, and records it.</summary>
    public async Task<Commit> CommitAsync(string sql, bool isDdl = false, string? rewritten = null) =>
        await AddAsync(Number((await live.TextsAsync($"BEGIN; SELECT txid_current()::text; {sql}; COMMIT"))[0]), [], isDdl, rewritten);

    /// <summary>Records a transaction that has just committed. <paramref name="rewritten"/> is a table that it rewrote.</summary>
    public async Task<Commit> AddAsync(ulong xid, IEnumerable<ulong> marks, bool isDdl = false, string? rewritten = null)
    {
        var numbers = await live.TextsAsync("SELECT txid_current()::text UNION ALL "
            + $"SELECT unnest(ARRAY[oid, relfilenode])::text FROM pg_class WHERE relname = '{rewritten}'");
        var commit = new Commit(xid, DateTimeOffset.UtcNow, 0, _end += 0x100)
        {
            Marks = [.. marks],
            CatalogEnd = _catalogEnd,
            Locked = [.. numbers.Skip(1).Select(number => (uint)Number(number))],
        };
        _catalogEnd = isDdl ? _end : _catalogEnd;
        _commits.Add((commit, Number(numbers[0])));
        _states.Add((_end, await StockServers.CopyAsync(live)));
        return commit;
    }

    public Task<Commit?> WriterAsync(uint xmin, CancellationToken cancellation) =>
        Task.FromResult<Commit?>(_commits.Find(each => each.Commit.Xid <= xmin && xmin < each.NextXid).Commit);

    public Task<IReadOnlyList<Commit>> MarkedAsync(ulong mark, Commit commit, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<Commit>>(
            [.. _commits.Select(each => each.Commit).Where(later => later.End > commit.End && later.Marks.Contains(mark))]);

    public async Task<ChangedBlocks> ChangedAsync(ulong after, ulong upTo, CancellationToken cancellation) =>
        _commits.Exists(each => each.Commit.End > after && each.Commit.End <= upTo)
            ? await ChangedAsync(At(after), At(upTo))
            : new ChangedBlocks(new Dictionary<FileId, IReadOnlyList<BlockRange>>());

    public Task<(Database Before, Database After)> OpenAsync(Interval interval, CancellationToken cancellation)
    {
        Opened++;
        return Task.FromResult((At(interval.From), At(interval.To)));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (_, state) in _states)
        {
            await StockServers.DropAsync(state);
        }
    }

    private static ulong Number(string text) => ulong.Parse(text, CultureInfo.InvariantCulture);

    /// <summary>The blocks whose bytes differ, which stand in for those that the WAL names.</summary>
    private static async Task<ChangedBlocks> ChangedAsync(Database before, Database after)
    {
        var folders = await (before with { Name = "postgres" }).TextsAsync(
            "SELECT current_setting('data_directory') || '/base/' || oid FROM pg_database "
            + $"WHERE datname IN ('{before.Name}', '{after.Name}') ORDER BY datname = '{after.Name}'");
        Dictionary<FileId, IReadOnlyList<BlockRange>> files = [];
        foreach (string name in Directory.GetFiles(folders[1]).Select(path => Path.GetFileName(path)).Where(n => n.All(char.IsAsciiDigit)))
        {
            byte[] old = File.Exists($"{folders[0]}/{name}") ? File.ReadAllBytes($"{folders[0]}/{name}") : [];
            byte[] now = File.ReadAllBytes($"{folders[1]}/{name}");
            files[new FileId(1663, uint.Parse(name, CultureInfo.InvariantCulture))] =
            [
                .. Enumerable.Range(0, now.Length / 8192)
                    .Where(i => i * 8192 >= old.Length || !old.AsSpan(i * 8192, 8192).SequenceEqual(now.AsSpan(i * 8192, 8192)))
                    .Select(i => new BlockRange((uint)i, 1)),
            ];
        }

        return new ChangedBlocks(files);
    }
}
