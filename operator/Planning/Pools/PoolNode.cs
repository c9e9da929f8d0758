using k8s.Models;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Orchestration.Pools;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>One node of a pool: a storage pod with its disk and Service. The Service and the disk are the only record of it.</summary>
/// <param name="Name">The name of the node, and of its pod, disk and Service.</param>
/// <param name="Zone">Empty when zones are unknown.</param>
internal sealed record PoolNode(string Name, string Zone)
{
    public V1Service? Service { get; init; }
    public V1PersistentVolumeClaim? Disk { get; init; }
    public V1Pod? Pod { get; init; }

    /// <summary>The status that the node has reported, or null if it does not answer.</summary>
    public NodeStatus? Answer { get; init; }

    /// <summary>Why the node is being emptied and removed, or null if it stays.</summary>
    public string? LeavesBecause { get; init; }

    /// <summary>Kubernetes has lost the node's disk, or the machine to which the disk is bound.</summary>
    public bool IsStranded { get; init; }

    /// <summary>Its pod is ready, according to its kubelet or its own answer.</summary>
    public bool IsUp => Pod?.IsLiving() == true && (Answer is not null || Pod.IsReady());

    /// <summary>When the readiness of the node's pod last changed, in UTC.</summary>
    public DateTime? Since => Pod?.Status?.Conditions?.FirstOrDefault(c => c.Type == "Ready")?.LastTransitionTime
        ?? Pod?.CreationTimestamp();

    public TenantStatus? Find(TenantId id) => Answer?.Tenants.FirstOrDefault(tenant => tenant.Id.Equals(id));

    /// <summary>The bytes of its disk that nothing is written to. The node must have answered.</summary>
    public double FreeBytes() =>
        Math.Clamp(Member().Status.TotalBytes - Answer!.Tenants.Sum(tenant => (double)tenant.UsedBytes), 0, Answer.FreeBytes);

    /// <summary>A folder on a machine's disk reports that whole disk, so the volume's size counts too.</summary>
    public PoolMember Member() => new(Name, Zone, new NodeStatus
    {
        TotalBytes = (ulong)Math.Min(Answer!.TotalBytes, Disk?.Capacity() ?? decimal.MaxValue),
        DiskMessage = Answer.DiskMessage,
        Tenants = { Answer.Tenants },
    });
}
