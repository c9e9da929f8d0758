using System.Runtime.CompilerServices;
using Grpc.Core;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Simulation.Machine;

namespace Redoubt.Simulation.Volume;

/// <summary>A copy as the production's recovery sees it; what <c>GrpcSegment</c> does, over the simulated network.</summary>
internal sealed class SimulatedSegment(
    int writer, FollowedProcess process, string volume, int group, VolumeShape shape, SimulatedNetwork network, StorageNodes processes,
    Action<string> broken) : ILogSource
{
    /// <summary>The process that holds the copy, as the writer knows.</summary>
    public StorageNode Node => process.Node;

    public string Name => $"storage-{Copy}";

    public int Copy => process.Copy;

    public int Group => group;

    public void Follow(VolumeConfiguration? configuration) => process.Follow(configuration);

    public Task<SegmentState> ConfigureAsync(VolumeConfiguration configuration, CancellationToken cancellationToken)
    {
        var node = Node;
        return CallAsync(0, (_, _) => Task.FromResult(node.Configure(configuration, volume).Segments[group]), cancellationToken);
    }

    public Task<SegmentState> GetStateAsync(CancellationToken cancellationToken)
    {
        var node = Node;
        return CallAsync(
            0,
            (g, _) =>
            {
                var state = Watched(g.Ledger.State());
                state.Run = RunOf(node);
                return Task.FromResult(state);
            },
            cancellationToken);
    }

    public Task FetchAsync(ulong epoch, ulong from, ulong to, LogEntryAction each, CancellationToken cancellationToken) =>
        FetchAsync(new FetchLogRequest { Epoch = epoch, From = from, To = to }, run: null, each, cancellationToken);

    /// <summary>With a run, as a raw stream: any other run of the process sends nothing.</summary>
    public async Task FetchAsync(FetchLogRequest request, ulong? run, LogEntryAction each, CancellationToken cancellationToken)
    {
        var node = Node;
        var chunks = await CallAsync(
            request.Epoch, (g, _) => Task.FromResult((run ?? RunOf(node)) == RunOf(node) ? g.FetchLog(request) : []), cancellationToken)
            .ConfigureAwait(false);
        foreach (var chunk in chunks)
        {
            LogFrame.ReadAll(chunk.Frame.Span, each);
        }
    }

    public Task<SegmentState> OpenEpochAsync(ulong epoch, ulong generation, CancellationToken cancellationToken) => CallAsync(
        epoch,
        (g, ct) => g.OpenEpochAsync(
            new OpenEpochRequest
            {
                Epoch = epoch, Generation = generation, Writer = $"compute-{writer}", PgVersion = 17, Copies = (uint)shape.Copies,
                WriteQuorum = (uint)shape.WriteQuorum, ReadQuorum = (uint)shape.ReadQuorum, Groups = (uint)shape.Groups,
            },
            ct),
        cancellationToken,
        Goal.FaultAfterGrant);

    public Task<SegmentState> TruncateAsync(Truncation truncation, IReadOnlyList<Truncation> history, ulong generation, CancellationToken cancellationToken)
    {
        var request = new TruncateRequest { Epoch = truncation.Epoch, Above = truncation.Above, GroupEnd = truncation.GroupEnd, Generation = generation };
        request.History.AddRange(history);
        return CallAsync(truncation.Epoch, (g, _) => Task.FromResult(g.Truncate(request)), cancellationToken, Goal.FaultAfterTruncation);
    }

    public Task<SegmentState> CatchUpAsync(ulong epoch, ulong target, CancellationToken cancellationToken) =>
        CallAsync(epoch, (g, ct) => g.CatchUpAsync(new CatchUpRequest { Epoch = epoch, Target = target }, ct), cancellationToken);

    /// <summary>As <c>EpochEnd</c>.</summary>
    public Task EndEpochAsync(EndEpochRequest request) => CallAsync(
        request.Epoch,
        (g, _) =>
        {
            g.Ledger.Epochs.EndEpoch(request);
            return Task.FromResult(true);
        },
        CancellationToken.None);

    public async IAsyncEnumerable<LogPosition> FetchPositionsAsync(
        ulong epoch, ulong from, ulong to, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var chunks = await CallAsync(
            epoch,
            (g, _) => Task.FromResult(g.FetchLog(new FetchLogRequest { Epoch = epoch, From = from, To = to, Positions = true })),
            cancellationToken).ConfigureAwait(false);
        var positions = chunks.SelectMany(chunk => LogPosition.Read(chunk.Frame.Span)).ToList();
        foreach (var position in positions.Take(network.Reach(positions.Count)))
        {
            yield return position;
        }
    }

    private static ulong RunOf(StorageNode node) => ((ulong)node.Number << 32) | (uint)node.Life;

    private SegmentState Watched(SegmentState state)
    {
        bool isOutdated = processes.All.Any(node => node.Groups is [var other, ..] && other.Ledger.Members.Configuration is { Next.Count: 0 } now
            && now.Generation > state.Membership && now.Members[Copy].Disks[group] != state.Disk);
        processes.Probes.Reach(Goal.ReplacedDiskVoted, state.Vote is not null && isOutdated);
        processes.Probes.Reach(Goal.LearnerAnswered, state is { Vote: null, Configuration: not null });
        processes.Probes.Reach(Goal.DamagedCopyAnswered, state is { Vote: not null, Joined: false });
        return state;
    }

    private async Task<T> CallAsync<T>(ulong epoch, Func<GroupCopy, CancellationToken, Task<T>> work, CancellationToken cancellation, Goal? point = null)
    {
        var node = Node;
        try
        {
            return await network.Call(writer, node.Number, () => node.ComputeHandler(volume, group, work, point), null, cancellation).ConfigureAwait(false);
        }
        catch (RpcException e) when (e.Refusal() == Refusal.Epoch)
        {
            throw new StaleEpochException($"{Name} group {group}", epoch, e.Status.Detail);
        }
        catch (RpcException) when (cancellation.IsCancellationRequested)
        {
            throw new OperationCanceledException($"{Name} group {group} did not answer in time", cancellation);
        }
        catch (RpcException e)
        {
            if (e.Refusal() == Refusal.Contradiction)
            {
                broken($"{Name} group {group} refuses epoch {epoch}: {e.Status.Detail}");
            }

            throw new SegmentUnavailableException($"{Name} group {group}", e.Status.Detail, e);
        }
    }
}
