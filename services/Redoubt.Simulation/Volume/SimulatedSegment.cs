using System.Runtime.CompilerServices;
using Grpc.Core;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Simulation.Machine;

namespace Redoubt.Simulation.Volume;

/// <summary>A copy as the production's recovery sees it; what <c>GrpcSegment</c> does, over the simulated network.</summary>
internal sealed class SimulatedSegment(int writer, FollowedProcess process, int group, VolumeShape shape, SimulatedNetwork network, Action<string> broken) : ISegment
{
    /// <summary>The process that holds the copy, as the writer knows.</summary>
    public StorageNode Node => process.Node;

    public string Name => $"storage-{Node.Index}";

    public int Copy => Node.Index;

    public int Group => group;

    public void Follow(Member member) => process.Follow(member);

    public Task<SegmentState> GetStateAsync(CancellationToken cancellationToken) =>
        CallAsync(0, (g, _) => Task.FromResult(g.Ledger.State()), cancellationToken);

    public Task<SegmentState> OpenEpochAsync(ulong epoch, CancellationToken cancellationToken) => CallAsync(
        epoch,
        (g, ct) => g.OpenEpochAsync(
            new OpenEpochRequest
            {
                Epoch = epoch, Writer = $"compute-{writer}", PgVersion = 17, Copies = (uint)shape.Copies,
                WriteQuorum = (uint)shape.WriteQuorum, ReadQuorum = (uint)shape.ReadQuorum, Groups = (uint)shape.Groups,
            },
            ct),
        cancellationToken);

    public Task<SegmentState> TruncateAsync(Truncation truncation, IReadOnlyList<Truncation> history, CancellationToken cancellationToken)
    {
        var request = new TruncateRequest { Epoch = truncation.Epoch, Above = truncation.Above, GroupEnd = truncation.GroupEnd };
        request.History.AddRange(history);
        return CallAsync(truncation.Epoch, (g, _) => Task.FromResult(g.Truncate(request)), cancellationToken);
    }

    public Task<SegmentState> CatchUpAsync(ulong epoch, ulong target, CancellationToken cancellationToken) =>
        CallAsync(epoch, (g, ct) => g.CatchUpAsync(new CatchUpRequest { Epoch = epoch, Target = target }, ct), cancellationToken);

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

    private async Task<T> CallAsync<T>(ulong epoch, Func<GroupCopy, CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        try
        {
            return await network.Call(writer, Node.Number, () => Node.Handler(group, work), null, cancellation).ConfigureAwait(false);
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
