using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Kubectl.Api;
using Redoubt.WebConsole.Model;

namespace Redoubt.Kubectl.Web;

/// <summary>
/// Builds the web console's view of a cluster's pods. The cluster's status lags by seconds, and is not updated while no operator runs, so
/// the state of an unhealthy pod overrides it.
/// </summary>
internal sealed class MemberViews(DatabaseCluster cluster, IList<V1Pod> pods, IReadOnlyDictionary<string, string?> zones)
{
    private static readonly string[] WorstFirst =
    [
        SegmentStates.Failed, SegmentStates.Missing, SegmentStates.Unreachable, SegmentStates.Starting, SegmentStates.Repairing,
        SegmentStates.Behind, SegmentStates.Complete,
    ];

    private readonly DatabaseClusterStatus _status = cluster.Status ?? new DatabaseClusterStatus();

    public IReadOnlyList<MemberView> All() =>
    [
        Primary(), .. Replicas(), .. PointsInTime(),
        .. OfRole(PodState.Gateway).Select(pod => Member(pod.Name(), ProcessRoles.Gateway, ProcessStates.Ready)), .. Storage(),
    ];

    /// <summary>The problem that the pod's own status shows, or null if the pod serves.</summary>
    private static (string State, string? Message)? Trouble(V1Pod? pod)
    {
        if (pod is null)
        {
            return (SegmentStates.Missing, "It has no pod.");
        }

        var state = pod.MainContainer()?.State;
        return pod switch
        {
            { Metadata.DeletionTimestamp: not null } => (ProcessStates.Stopping, "Its pod is being deleted."),
            { Status.Phase: "Failed" } => (ProcessStates.Failed, pod.Status.Message ?? Ending(state?.Terminated)),
            _ when state?.Terminated is { } end =>
                (pod.Spec.RestartPolicy == "Always" ? ProcessStates.Restarting : ProcessStates.Stopped, Ending(end)),
            _ when state?.Waiting is { Reason: "CrashLoopBackOff" } =>
                (ProcessStates.Failed, Ending(pod.MainContainer()!.LastState?.Terminated)),
            _ when !pod.IsRunning() => (ProcessStates.Starting, state?.Waiting?.Message ?? pod.Condition("PodScheduled")?.Message),
            _ when pod.GetLabel("redoubt.dev/reachable") == "no" => (ProcessStates.Unreachable, "It does not answer."),
            _ when pod.IsReady() => null,
            _ when pod.Condition("Ready")?.LastTransitionTime > state?.Running?.StartedAt =>
                (ProcessStates.Unreachable, "Its pod is not ready any more."),
            _ => (ProcessStates.Starting, null),
        };
    }

    private static string? Ending(V1ContainerStateTerminated? end) =>
        end is null ? null : end.Message?.Trim() ?? $"Its container has ended with status {end.ExitCode} ({end.Reason}).";

    /// <summary>The primary is found by the pods' labels, because in a failover a replica's label changes before the status does.</summary>
    private MemberView Primary()
    {
        var pod = OfRole(PodState.Primary)
            .OrderBy(p => p.Metadata.DeletionTimestamp is not null || p.Status?.Phase is "Failed" or "Succeeded")
            .ThenBy(p => p.Name() != _status.Primary).FirstOrDefault();
        string name = pod?.Name() ?? _status.Primary ?? _status.Sleep?.ReleasedPod ?? $"{cluster.Name()}-compute";
        var member = Member(name, ProcessRoles.Primary, ProcessStates.Ready) with { LagMs = _status.Follow?.LagSeconds * 1000 };
        if (_status.Sleep?.Since is not null && (_status.Sleep.ReleasedPod is not null || member.State == ProcessStates.Ready))
        {
            return member with { State = ProcessStates.Sleeping, Message = null };
        }

        bool isStarting = pod is null && (_status.Epoch is null || _status.Sleep?.WakingSince is not null);
        return isStarting ? member with { State = ProcessStates.Starting } : member;
    }

    private IEnumerable<MemberView> Replicas()
    {
        var reported = (_status.ReplicaPods ?? []).ToDictionary(replica => replica.Name);
        var lost = reported.Keys.Where(name => Find(name) is null);
        return OfRole(PodState.Replica).Select(pod => pod.Name()).Concat(lost).Select(name =>
            reported.GetValueOrDefault(name) is not { } replica ? Member(name, ProcessRoles.Replica, ProcessStates.Starting)
            : Member(name, ProcessRoles.Replica, replica.State) with
            {
                Lsn = replica.ReplayLsn,
                LagBytes = replica.LagBytes,
                LagMs = replica.LagMs,
            });
    }

    private IEnumerable<MemberView> PointsInTime() => (_status.PointInTimeReplicas ?? []).Select(replica =>
        Member(replica.Service ?? replica.Name, ProcessRoles.Replica, replica.State, replica.Message) with
        {
            Lsn = replica.Lsn,
            AsOf = replica.Point ?? replica.Name,
        });

    private IEnumerable<MemberView> Storage() => (_status.Segments ?? []).GroupBy(segment => segment.Name).Select(copy =>
    {
        var worst = copy.MinBy(segment => Array.IndexOf(WorstFirst, segment.State))!;
        var member = Member(copy.Key, ProcessRoles.Storage, worst.State, worst.Message);
        return member with { Zone = worst.Zone ?? member.Zone, Node = member.Node ?? worst.Node, Lsn = worst.Scl };
    });

    /// <summary>The operator's state stays where it knows more than that the pod is not ready.</summary>
    private MemberView Member(string name, string role, string state, string? message = null)
    {
        var pod = Find(name);
        bool isInPool = pod is null && role == ProcessRoles.Storage && _status.StoragePool is not null;
        if (!isInPool && Trouble(pod) is { } trouble && state != ProcessStates.Failed
            && !(trouble.State == ProcessStates.Starting && state == SegmentStates.Repairing))
        {
            (state, message) = (trouble.State, trouble.Message ?? message);
        }

        string? node = pod?.Spec.NodeName;
        return new MemberView
        {
            Name = name,
            Role = role,
            State = state,
            Message = message,
            Node = node,
            Zone = node is null ? null : zones.GetValueOrDefault(node),
            Restarts = pod?.MainContainer()?.RestartCount ?? 0,
        };
    }

    private V1Pod? Find(string name) => pods.FirstOrDefault(pod => pod.Name() == name);

    private IEnumerable<V1Pod> OfRole(string role) => pods.Where(pod => pod.Role() == role);
}
