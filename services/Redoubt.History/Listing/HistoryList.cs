using System.Runtime.CompilerServices;
using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Servers;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.History.Listing;

/// <summary>Lists the transactions that match a request, newest first. Storage filters by files, and only matches are named.</summary>
internal sealed class HistoryList(HistoryCopies copies, HistoryRequest request, HistoryReach reach)
{
    private const uint FirstPage = 128, LongestPage = 8192;
    private const uint UnknownDatabase = 0;
    private readonly CommitNamer _namer = new(copies, (PgVersion)reach.PgVersion);
    private readonly long? _since = request.Since is { } since ? TransactionTime.Of(since) : null;

    /// <summary>Whether the list is incomplete, because the history window moved past transactions before they were listed.</summary>
    public bool IsCutShort => WhyCutShort is not null;

    public string? WhyCutShort { get; private set; }

    /// <inheritdoc cref="TableSearch.Parents"/>
    public HashSet<string> Parents { get; } = [];

    /// <exception cref="HistoryException">The history has no such table or database, or storage does not answer.</exception>
    public async IAsyncEnumerable<HistoryEntry> EntriesAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var filter = new ListTransactionsRequest { Root = copies.Root, MinRows = (ulong)Math.Max(request.MinRows ?? 0, 0) };
        filter.WithArchive = reach.IsArchived;
        if (_since is { } since)
        {
            filter.Since = since;
        }

        if (request.Until is { } until)
        {
            filter.Until = TransactionTime.Of(until);
        }

        if (request.Database is { } name)
        {
            filter.Databases.AddRange(await DatabasesNamedAsync(name, cancellation));
        }

        var doubtful = new Queue<HistoryEntry>(request is { Table: null, Database: null }
            ? []
            : await WhileKept(PartialAsync(filter, cancellation)).ToListAsync(cancellation));
        var entries = request.Table is { } table
            ? OfTableAsync(filter, table, cancellation)
            : WhileKept(ListAsync(filter, reach.Oldest, reach.End, cancellation));
        await foreach (var entry in entries)
        {
            while (doubtful.TryPeek(out var newer) && newer.Commit.End >= entry.Commit.End)
            {
                if (doubtful.Dequeue().Commit.End > entry.Commit.End)
                {
                    yield return newer;
                }
            }

            yield return entry;
        }

        foreach (var older in doubtful)
        {
            yield return older;
        }
    }

    /// <summary>The transactions that began before the history. Their first writes are not known, so they may match any table.</summary>
    private IAsyncEnumerable<HistoryEntry> PartialAsync(ListTransactionsRequest filter, CancellationToken cancellation)
    {
        var partial = new ListTransactionsRequest(filter) { OnlyPartial = true, MinRows = long.MaxValue };
        if (filter.Databases.Count > 0)
        {
            partial.Databases.Add(UnknownDatabase);
        }

        return ListAsync(partial, reach.Oldest, reach.End, cancellation)
            .Where(entry => entry.Commit.Partial).Select(entry => entry with { MayNotMatch = true });
    }

    /// <summary>Ends the list early if the history window moves past it while it is read.</summary>
    private async IAsyncEnumerable<HistoryEntry> WhileKept(IAsyncEnumerable<HistoryEntry> all)
    {
        await using var entries = all.GetAsyncEnumerator();
        while (true)
        {
            try
            {
                if (!await entries.MoveNextAsync())
                {
                    yield break;
                }
            }
            catch (PastGoneException e)
            {
                WhyCutShort = e.Message;
                yield break;
            }

            yield return entries.Current;
        }
    }

    /// <summary>The database that has a name now, and those that had it at their last commit or when the history begins.</summary>
    private async Task<HashSet<uint>> DatabasesNamedAsync(string name, CancellationToken cancellation)
    {
        var found = new HashSet<uint>();
        foreach (ulong lsn in reach.LastCommits.Values.Append(reach.End).Append(reach.Oldest).Distinct().OrderDescending())
        {
            try
            {
                var catalog = await _namer.ReaderOf(0).ReadAsync(lsn, cancellation);
                found.UnionWith(catalog.Databases.Where(oid => catalog.DatabaseName(oid) == name));
            }
            catch (PastGoneException)
            {
                break;
            }
        }

        return found.Count > 0 ? found
            : throw new HistoryException($"The history has no database '{SqlNames.Printable(name)}'", "check the name, or leave it out.");
    }

    private async IAsyncEnumerable<HistoryEntry> OfTableAsync(
        ListTransactionsRequest filter, string table, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var name = request.MatchesPart ? (null, table) : SqlNames.Parse(table);
        var present = await _namer.ReaderOf(0).ReadAsync(reach.End, cancellation);
        uint[] databases = filter.Databases.Count > 0 ? [.. filter.Databases] : [.. reach.LastCommits.Keys.Union(present.Databases)];
        var searches = databases.ToDictionary(
            oid => oid, oid => new TableSearch(copies, _namer.ReaderOf(oid), name) { Parents = Parents, IsPart = request.MatchesPart });
        var heads = new PriorityQueue<IAsyncEnumerator<HistoryEntry>, ulong>();

        // A database without commits has no entries. It is searched only to find out whether the name exists at all.
        foreach (uint oid in databases.OrderByDescending(reach.LastCommits.ContainsKey)
            .Where(oid => reach.LastCommits.ContainsKey(oid) || !searches.Values.Any(search => search.HasFound)))
        {
            var entries = WhileKept(InDatabaseAsync(filter.Clone(), oid, searches[oid], cancellation));
            await AdvanceAsync(entries.GetAsyncEnumerator(cancellation));
        }

        if (!IsCutShort && _since is null && !searches.Values.Any(search => search.HasFound))
        {
            throw new HistoryException(
                $"The history has no table {SqlNames.Printable(table)}: it was dropped earlier, or has another name",
                "one with capitals needs double quotes.")
            {
                IsTooOld = true,
            };
        }

        while (heads.TryDequeue(out var newest, out _))
        {
            yield return newest.Current;
            await AdvanceAsync(newest);
        }

        async Task AdvanceAsync(IAsyncEnumerator<HistoryEntry> entries)
        {
            if (await entries.MoveNextAsync())
            {
                heads.Enqueue(entries, ulong.MaxValue - entries.Current.Commit.End);
            }
        }
    }

    private async IAsyncEnumerable<HistoryEntry> InDatabaseAsync(
        ListTransactionsRequest filter, uint database, TableSearch search, [EnumeratorCancellation] CancellationToken cancellation)
    {
        ulong last = reach.LastCommits.TryGetValue(database, out ulong end) ? end : reach.End;
        var changes = new CatalogChangesRequest { Root = copies.Root, Database = database, After = reach.Oldest, UpTo = last };
        changes.WithArchive = reach.IsArchived;
        if (_since is { } since)
        {
            changes.Since = since;
        }

        await foreach (var (after, upTo, files) in search.RangesAsync(changes, cancellation))
        {
            filter.Files.Clear();
            filter.Files.AddRange(files.Select(file => file.ToMessage()));
            await foreach (var entry in ListAsync(filter, after, upTo, cancellation))
            {
                yield return entry;
            }
        }
    }

    private async IAsyncEnumerable<HistoryEntry> ListAsync(
        ListTransactionsRequest filter, ulong after, ulong upTo, [EnumeratorCancellation] CancellationToken cancellation)
    {
        (filter.After, filter.UpTo) = (after, upTo);
        for (filter.Limit = FirstPage; ; filter.Limit = Math.Min(4 * filter.Limit, LongestPage))
        {
            filter.Ignored.Clear();
            filter.Ignored.AddRange(_namer.Unlisted.Select(file => file.ToMessage()));
            var page = await copies.AskAsync((to, with) => to.ListTransactionsAsync(filter, with), cancellation);
            foreach (var commit in page.Transactions)
            {
                var entry = await _namer.NameAsync(commit, cancellation);
                if (entry.IsWorthListing(filter.MinRows))
                {
                    yield return entry;
                }
            }

            if (!page.More)
            {
                yield break;
            }

            filter.UpTo = page.Transactions[^1].End - 1;
        }
    }
}
