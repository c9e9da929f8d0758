using System.Diagnostics;
using Grpc.Core;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Verify;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Tools.Bench;

/// <summary>Observes the storage copies of a benchmark's cluster: which pages they hold, and when they are idle.</summary>
internal sealed class StorageCopies(BenchCluster cluster)
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    /// <summary>Maintenance runs once a second, so two of its turns fall into this.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(2.5);

    private List<ClusterStatus.Member> Members => [.. cluster.Status.Processes.Where(p => p.Role == ProcessRoles.Storage)];

    /// <summary>Bytes of each copy's page store on its disk.</summary>
    public long[] PageBytes() => [.. Members.Select(copy => RepairBench.PagesIn(copy.DataDir))];

    /// <summary>The copies that hold relation pages, each with the part of the pages that it holds.</summary>
    public async Task<List<(string Name, Partitions Pages)>> HoldersAsync(CancellationToken cancellation)
    {
        var states = await UntilAsync("answer", _ => true, cancellation);
        return [.. Members.Zip(states, (copy, state) => (copy.Name, Pages: state.Pages())).Where(copy => copy.Pages != Partitions.None)];
    }

    /// <summary>Waits until the configuration assigns a layout with three page copies, and every copy holds just its part.</summary>
    public Task InForceAsync(PageLayout layout, CancellationToken cancellation)
    {
        return UntilAsync(
            "take their page layout",
            states => states.Index().All(copy => copy.Item.Pages() == copy.Item.Configuration.AssignedTo(copy.Index))
                && states.All(state => state.State == SegmentStates.Complete) && HasLayout(states),
            cancellation);

        bool HasLayout(SegmentState[] states) =>
            (layout == PageLayout.TwoShards ? Partitions.Shards : [Partitions.All, Partitions.None])
                .All(part => states.Count(state => state.Pages() == part) == PageLayouts.Holders);
    }

    /// <summary>Waits until every page store has flushed what it has applied now. Storage does that at least once a minute.</summary>
    public async Task FlushedAsync(CancellationToken cancellation)
    {
        ulong end = (await UntilAsync("answer", _ => true, cancellation)).Min(state => state.Applied);
        await UntilAsync("flush their pages", states => states.All(state => state.Flushed >= end), cancellation, pauseMs: 500);
    }

    /// <summary>Waits until no page store has changed its size for a while, which means that no flush or compaction is running.</summary>
    public async Task QuietAsync(CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        var changed = TimeSpan.Zero;
        long[] sizes = PageBytes();
        while (clock.Elapsed - changed < Rest)
        {
            ThrowIfLate(clock, "end their compactions");
            await Task.Delay(250, cancellation);
            long[] now = PageBytes();
            if (!now.SequenceEqual(sizes))
            {
                changed = clock.Elapsed;
                sizes = now;
            }
        }
    }

    /// <summary>Polls the segments of the first protection group, until all copies answer and their states meet a condition.</summary>
    /// <param name="what">What is awaited, completing the error "The storage copies did not".</param>
    /// <param name="condition">Gets the states in the order of the copies.</param>
    /// <param name="pauseMs">The pause between two polls.</param>
    public async Task<SegmentState[]> UntilAsync(
        string what, Func<SegmentState[], bool> condition, CancellationToken cancellation, int pauseMs = 50)
    {
        var segment = new SegmentId { Volume = cluster.Volume.ToString() };
        var members = Members;
        var readers = members.ConvertAll(Connect);
        try
        {
            var clock = Stopwatch.StartNew();
            while (true)
            {
                SegmentState[] states = [.. (await Task.WhenAll(members.Select((_, copy) => AskAsync(copy)))).OfType<SegmentState>()];
                if (states.Length == members.Count && condition(states))
                {
                    return states;
                }

                ThrowIfLate(clock, what);
                await Task.Delay(pauseMs, cancellation);
            }
        }
        finally
        {
            readers.ForEach(reader => reader.Dispose());
        }

        SegmentReader Connect(ClusterStatus.Member copy) => new(copy.Name, copy.Endpoint!, cluster.Identity);

        async Task<SegmentState?> AskAsync(int copy)
        {
            try
            {
                return await readers[copy].StateAsync(segment, cancellation);
            }
            catch (RpcException)
            {
                // The copy is starting. The old channel would back off for a second or more, which would count as its time.
                readers[copy].Dispose();
                readers[copy] = Connect(members[copy]);
                return null;
            }
        }
    }

    private void ThrowIfLate(Stopwatch clock, string what)
    {
        if (clock.Elapsed > Deadline)
        {
            throw new CliException($"The storage copies did not {what} within ten minutes", $"see {cluster.Paths.Logs}.");
        }
    }
}
