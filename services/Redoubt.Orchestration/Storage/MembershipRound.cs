using Grpc.Core;
using Grpc.Core.Interceptors;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Orchestration.Storage;

/// <summary>
/// One pass of the membership loop, for the operator and the local supervisor (docs/decisions/0115). It makes each copy's running
/// successor the member, and otherwise its holder. So a move that is interrupted or given up needs no step of its own.
/// </summary>
internal sealed class MembershipRound(ConfigurationIssuer issuer, StorageClient client, TimeProvider time)
{
    /// <summary>The most steps in one pass. A new joint configuration is polled quickly, because it tolerates one failure less.</summary>
    private const int JointSteps = 20;

    private static readonly TimeSpan JointPoll = TimeSpan.FromMilliseconds(50);

    /// <summary>Configurations carry the endpoints. False where other processes find a copy by a name or through a router.</summary>
    public bool AnnouncesEndpoints { get; init; }

    /// <param name="copies">All, by index.</param>
    /// <param name="mayCreate">The volume has never had a database.</param>
    /// <param name="known">The generation that the caller has seen last.</param>
    /// <param name="cancellation">Ends the pass between or within steps; any step can be repeated.</param>
    /// <exception cref="InvalidDataException">The record is damaged, or does not fit the volume.</exception>
    public async Task<IssuerRound> RunAsync(
        IReadOnlyList<CopyEndpoints> copies, bool mayCreate, ulong known, CancellationToken cancellation)
    {
        List<StorageTarget> targets = [.. copies.SelectMany(TargetsOf)];
        for (int step = 1; ; step++)
        {
            var round = await issuer.StepAsync(targets, mayCreate, cancellation);
            if (step == JointSteps || round.Configuration is not { Next.Count: > 0 } joint || joint.Generation == known)
            {
                return round;
            }

            await Task.Delay(JointPoll, time, cancellation);
        }
    }

    internal IEnumerable<StorageTarget> TargetsOf(CopyEndpoints copy, int index)
    {
        // The issuer treats an unlisted disk as lost, so a moving copy lists its second disk even if that has no running process.
        if (copy is { Successor: not null, Holder: { } leaving })
        {
            yield return TargetAt(leaving, index) with { IsLeaving = true };
        }
        else if (copy.IsMoving)
        {
            yield return new StorageTarget(index, new SilentClient()) { IsLeaving = true };
        }

        if ((copy.Successor ?? copy.Holder) is { } wanted)
        {
            yield return TargetAt(wanted, index);
        }
    }

    private StorageTarget TargetAt(string endpoint, int index)
    {
        var invoker = client.ChannelTo(endpoint).Intercept(new ReleaseCheck($"storage-{index}"));
        return new(index, new SegmentService.SegmentServiceClient(invoker)) { Address = AnnouncesEndpoints ? endpoint : "" };
    }

    /// <summary>A process that does not answer this call gets no other.</summary>
    private sealed class SilentClient : SegmentService.SegmentServiceClient
    {
        public override AsyncUnaryCall<ProcessState> GetProcessStateAsync(ProcessStateRequest request, CallOptions options) =>
            throw new RpcException(new Status(StatusCode.Unavailable, "its process does not run"));
    }
}
