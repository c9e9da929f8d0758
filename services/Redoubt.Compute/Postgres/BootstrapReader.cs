using Grpc.Core;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>Reads from storage what a data directory needs at the read point: from a complete segment of each group.</summary>
public sealed class BootstrapReader(IReadTargets targets, int groups, PageFetcher? fetcher, ILogger logger)
{
    private const int PagesAtOnce = 32;
    private const int ForksAtOnce = 16;

    /// <summary>Bytes: so much is applied in less time than another copy takes to answer.</summary>
    private const ulong MuchLog = 1 << 20;

    private const int FirstPatienceMs = 1_000;

    /// <summary>By so much longer is the next one waited for: with very many files the answer takes long, and is the same work for each that is asked.</summary>
    private const int PatienceGrows = 4;
    private const int LookAgainMs = 100;
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Unless empty, the sizes of only these relations, the shared catalogs and the SLRUs are needed.</summary>
    public IReadOnlyList<RelFileLocator> OnlyRelations { get; init; } = [];

    /// <summary>Statistics that were kept before this LSN are not needed.</summary>
    public ulong StatisticsSince { get; init; }

    /// <summary>No dead transaction will be rolled back.</summary>
    public bool OmitsUndecided { get; init; }

    /// <summary>Asks all groups at once and waits until each has answered.</summary>
    public async Task<BootstrapData> ReadAsync(CancellationToken cancellationToken)
    {
        var answers = await Task.WhenAll(Enumerable.Range(0, groups).Select(g => ReadGroupAsync(g, cancellationToken))).ConfigureAwait(false);
        var data = new BootstrapData { IsPartial = OnlyRelations.Count > 0 };
        foreach (var chunks in answers)
        {
            data.Add(chunks);
        }

        return data;
    }

    /// <summary>All pages of every init fork.</summary>
    /// <remarks>Blocks. Only this needs the fetcher.</remarks>
    public IReadOnlyDictionary<RelFileLocator, byte[]> ReadInitForks(BootstrapData data)
    {
        var forks = data.Forks.InitForks();
        var contents = new byte[forks.Length][];
        int next = -1;
        var readers = Enumerable.Range(0, Math.Min(ForksAtOnce, forks.Length)).Select(_ => Task.Factory.StartNew(
            () =>
            {
                for (int i = Interlocked.Increment(ref next); i < forks.Length; i = Interlocked.Increment(ref next))
                {
                    contents[i] = ReadFork(forks[i].Rel, forks[i].Blocks);
                }
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default)).ToArray();
        Task.WaitAll(readers);
        return forks.Select((f, i) => (f.Rel, Pages: contents[i])).ToDictionary(f => f.Rel, f => f.Pages);
    }

    private byte[] ReadFork(in RelFileLocator rel, uint blocks)
    {
        var contents = new byte[blocks * (long)PageRedo.PageSize];
        for (uint block = 0; block < blocks; block += PagesAtOnce)
        {
            int count = (int)Math.Min(PagesAtOnce, blocks - block);
            fetcher!.Get(new PageKey(rel, Fork.Init, block), count, contents.AsMemory((int)block * PageRedo.PageSize, count * PageRedo.PageSize));
        }

        return contents;
    }

    /// <summary>Asks the best copy. Another one is asked as well when that is silent for a while, or when it has much more log to apply first; whoever has all first, counts.</summary>
    private async Task<List<BootstrapChunk>> ReadGroupAsync(int group, CancellationToken cancellationToken)
    {
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var asked = new Dictionary<Task<List<BootstrapChunk>>, ReadTarget>();
        var refused = new HashSet<GrpcSegment>();
        try
        {
            long patienceMs = FirstPatienceMs, askAgainAt = 0;
            while (true)
            {
                var change = targets.WhenChanged;
                var readPoint = targets.ReadPoint(group);
                var others = targets.Candidates(group, readPoint).Where(c => !refused.Contains(c.Segment) && asked.Values.All(a => a.Segment != c.Segment)).ToList();
                long now = Environment.TickCount64;
                bool isLate = asked.Count > 0 && now >= askAgainAt;
                if (others.Count > 0 && (isLate || asked.Values.All(a => a.Behind > others[0].Behind + MuchLog)))
                {
                    asked.Add(ReadFromAsync(others[0].Segment, readPoint, enough.Token), others[0]);
                    patienceMs *= isLate ? PatienceGrows : 1;
                    askAgainAt = now + patienceMs;
                    continue;
                }

                if (others.Count == 0)
                {
                    refused.Clear();
                }

                var first = await Task.WhenAny([change, Task.Delay(LookAgainMs, enough.Token), .. asked.Keys]).ConfigureAwait(false);
                cancellationToken.ThrowIfCancellationRequested();
                if (first is Task<List<BootstrapChunk>> answer)
                {
                    asked.Remove(answer, out var who);
                    try
                    {
                        return await answer.ConfigureAwait(false);
                    }
                    catch (Exception e) when (e is RpcException or OperationCanceledException)
                    {
                        logger.BootstrapRetry(who.Segment.Name, e is RpcException rpc ? rpc.Reason() : e.Message);
                        refused.Add(who.Segment);
                    }
                }
            }
        }
        finally
        {
            await enough.CancelAsync().ConfigureAwait(false);
            foreach (var rest in asked.Keys)
            {
                _ = rest.ContinueWith(static t => t.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
            }
        }
    }

    private async Task<List<BootstrapChunk>> ReadFromAsync(GrpcSegment segment, GroupPosition at, CancellationToken cancellationToken)
    {
        using var timeout = cancellationToken.WithTimeout(AttemptTimeout);
        var request = new GetBootstrapRequest
        {
            Segment = segment.Id,
            Epoch = targets.Epoch,
            ReadPoint = at.At,
            CompleteAt = at.GroupEnd,
            PacksForks = true,
            OnlyRelations = { OnlyRelations.Select(rel => new ForkSize { Spc = rel.SpcOid, Db = rel.DbOid, Rel = rel.RelNumber }) },
            StatisticsSince = StatisticsSince,
            OmitsUndecided = OmitsUndecided,
        };
        using var call = segment.Process.Client.GetBootstrap(request, cancellationToken: timeout.Token);
        var chunks = new List<BootstrapChunk>();
        await foreach (var chunk in call.ResponseStream.ReadAllAsync(timeout.Token).ConfigureAwait(false))
        {
            chunks.Add(chunk);
        }

        return chunks;
    }
}
