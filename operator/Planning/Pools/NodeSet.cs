using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Planning.Tenants;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>Works out which nodes a pool has, which of them leave, and which must be added.</summary>
internal sealed class NodeSet(PoolView view)
{
    private StoragePoolSpec Spec => view.Pool.Spec;

    /// <summary>The pool's nodes, oldest first. New ones have no objects yet.</summary>
    /// <param name="isEnding">The pool is being deleted, and nothing needs it.</param>
    /// <param name="mayAdd">Whether nodes that leave are replaced.</param>
    public List<PoolNode> Read(bool isEnding, bool mayAdd)
    {
        var records = view.Disks.Select(disk => disk.Metadata).Concat(view.Services.Select(service => service.Metadata)).ToList();
        var nodes = records.Where(record => record.DeletionTimestamp is null || record.Finalizers?.Contains(PoolNames.Finalizer) == true)
            .DistinctBy(record => record.Name).OrderBy(record => PoolNames.NumberOf(record.Name)).Select(Observe).ToList();
        var outdated = nodes.Find(node => node.Disk is { } disk && IsOutdated(disk));
        nodes = nodes.ConvertAll(node => node with { LeavesBecause = isEnding ? "the pool is deleted" : Reason(node, node == outdated) });
        while (Staying().Count() > Spec.Nodes)
        {
            var surplus = Staying().Reverse().MaxBy(node => In(node.Zone))!;
            nodes[nodes.IndexOf(surplus)] = surplus with { LeavesBecause = $"the pool's spec asks for {Spec.Nodes} nodes" };
        }

        var zones = nodes.Select(node => node.Zone).Concat(Zones.Known(NodeBuilder.AsCluster(view.Pool).Spec, view.Machines))
            .Distinct().Take(nodes.Exists(node => node.Zone.Length == 0) ? 1 : PoolNames.MostZones).DefaultIfEmpty("").ToList();
        var taken = records.Select(record => record.Name).Concat(view.Pods.Select(pod => pod.Name()));
        for (int number = taken.Select(PoolNames.NumberOf).Append(-1).Max() + 1; mayAdd && Staying().Count() < Spec.Nodes; number++)
        {
            string name = PoolNames.Node(view.Pool.Name(), number);
            if (Spec.Drain?.Contains(name) != true && view.Claims.All(claim => claim.Spec.Node != name))
            {
                nodes.Add(new PoolNode(name, zones.MinBy(In)!));
            }
        }

        return nodes;

        IEnumerable<PoolNode> Staying() => nodes.Where(node => node.LeavesBecause is null);

        int In(string zone) => Staying().Count(node => node.Zone == zone);
    }

    /// <summary>Whether a disk differs from the spec in a way that only its replacement can fix.</summary>
    public bool IsOutdated(V1PersistentVolumeClaim disk)
    {
        bool canGrow = disk.IsBound()
            && view.StorageClasses.Any(known => known.Name() == disk.Spec.StorageClassName && known.AllowVolumeExpansion == true);
        decimal wanted = Math.Ceiling(VolumeSizes.Of(Spec.Size));
        return (Spec.StorageClassName ?? disk.Spec.StorageClassName) != disk.Spec.StorageClassName
            || (wanted > disk.Requested() && !canGrow) || wanted < NodeBuilder.AskedSize(disk);
    }

    private string? Reason(PoolNode node, bool isNextOutdated) => node switch
    {
        _ when Spec.Drain?.Contains(node.Name) == true => $"{node.Name} is drained",
        { Disk.Metadata.DeletionTimestamp: not null } => $"the volume of {node.Name} is being deleted",
        { IsStranded: true } => $"the disk of {node.Name} is lost",
        { Disk: { } disk } when isNextOutdated || (!disk.IsBound() && IsOutdated(disk)) =>
            $"{node.Name} is replaced by a node of another size or class",
        _ => null,
    };

    private PoolNode Observe(V1ObjectMeta record)
    {
        var disk = view.Disks.FirstOrDefault(one => one.Name() == record.Name);
        var pod = view.Pods.FirstOrDefault(one => one.Name() == record.Name);
        return new PoolNode(record.Name, record.Label(Names.ZoneLabel) ?? "")
        {
            Service = view.Services.FirstOrDefault(one => one.Name() == record.Name),
            Disk = disk,
            Pod = pod,
            Answer = view.Answers.GetValueOrDefault(record.Name),
            IsStranded = disk?.Status?.Phase == "Lost"
                || (RepairPlan.IsHeldByVolume(pod) && view.Now - pod!.CreationTimestamp() > RepairPlan.NodePatience
                    && disk?.Metadata.Annotation(Names.NodeAnnotation) is { } last && view.Machines.All(one => one.Name() != last)),
        };
    }
}
