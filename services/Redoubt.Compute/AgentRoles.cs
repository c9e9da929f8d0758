using Redoubt.Compute.Configuration;
using Redoubt.Compute.Life;
using Redoubt.Compute.Primary;
using Redoubt.Compute.Reader;
using Redoubt.Compute.Volume;
using Redoubt.Control.Status;
using Redoubt.Processes;

namespace Redoubt.Compute;

/// <summary>Runs the process's agents in turn: a replica becomes the primary, and a demoted primary follows its peer.</summary>
internal sealed class AgentRoles(
    ComputeOptions options, OsAccount account, AgentMetrics metrics, AgentStatus status, ILogger logger, ILogger serverLog)
{
    private volatile IAgent? _agent;

    /// <summary>The options of the current role.</summary>
    public ComputeOptions Options { get; private set; } = options;

    public Task<bool> ReloadAsync(CancellationToken cancellation) => _agent?.ReloadAsync(cancellation) ?? Task.FromResult(true);

    /// <param name="storage">The connections of a process that starts as a replica.</param>
    /// <param name="promoted">Completes with a port when such a process shall become the primary.</param>
    public async Task<int> RunAsync(IReadOnlyList<StorageProcess> storage, Task<int> promoted, CancellationToken stop)
    {
        _agent = Options switch
        {
            { ReaderSocket: not null } => new ReaderAgent(Options, account, storage, metrics, status, logger, serverLog),
            { IsReplica: true } => AwaitingPromotion(),
            { Terms.IsStandby: true } => Follower(),
            _ => new PrimaryAgent(Options, account, metrics, status, logger, serverLog),
        };
        while (true)
        {
            int exitStatus = await _agent.RunAsync(stop).ConfigureAwait(false);
            IAgent? next = exitStatus != 0 || stop.IsCancellationRequested ? null : _agent switch
            {
                ReplicaAgent { PromotedTo: { } port } former => Successor(former, port),
                PrimaryAgent former when Options.Terms.IsStandby => Follower(former.Storage),
                _ => null,
            };
            if (next is null)
            {
                if (_agent is ReplicaAgent { Promoted: { } unused })
                {
                    await unused.DisposeAsync().ConfigureAwait(false);
                }

                return exitStatus;
            }

            _agent = next;
        }

        ReplicaAgent Replica() => status.Agent = new ReplicaAgent(Options, account, storage, metrics, status, logger, serverLog);

        ReplicaAgent AwaitingPromotion()
        {
            var replica = Replica();
            _ = promoted.ContinueWith(
                port => replica.Promote(port.Result), stop, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
            return replica;
        }

        // The copies may have moved since the process started.
        ReplicaAgent Follower(IReadOnlyList<StorageProcess>? known = null)
        {
            status.Set(ProcessStates.Recovering, "becoming its peer's standby");
            status.IsReplica = true;
            status.PrimaryData = null;
            var segments = Options.Segments.Select((segment, copy) => segment with { Address = known?[copy].Address ?? segment.Address });
            Options = Options with { IsReplica = true, FollowsPeer = true, Segments = [.. segments] };
            storage = ReplicaAgent.FindStorage(Options);
            return Replica();
        }

        PrimaryAgent Successor(ReplicaAgent former, int port)
        {
            logger.Promoting(port);
            status.IsReplica = false;
            status.Agent = null;
            Options = Options with { IsReplica = false, FollowsPeer = false, Port = port };
            return new PrimaryAgent(Options, account, metrics, status, logger, serverLog)
            {
                Storage = storage,
                Promoted = former.Promoted,
                PromotionEpoch = former.PromotionEpoch,
            };
        }
    }
}
