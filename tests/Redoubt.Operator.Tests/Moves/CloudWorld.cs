using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Tests.Golden;
using Redoubt.Operator.Tests.Upgrades;

namespace Redoubt.Operator.Tests.Moves;

/// <summary>
/// Gives a cluster in memory nodes that come and go, a scheduler, and an issuer. Each observation asserts that no member's claim is gone.
/// </summary>
internal sealed class CloudWorld
{
    private const string ZoneKey = "topology.kubernetes.io/zone";

    private readonly Dictionary<string, string> _members = [], _homes = [];
    private long _generation = 1;

    public CloudWorld(int copies = 3, Action<DatabaseClusterSpec>? arrange = null)
    {
        World = new UpgradeWorld(spec =>
        {
            (spec.Storage.Copies, spec.Storage.StorageClassName, spec.Storage.Size) = (copies, "standard", "10Gi");
            arrange?.Invoke(spec);
        })
        {
            Vary = Vary,
            IsStuck = IsUnschedulable,
            Schedule = pod => Places(pod).First(),
        };
        World.Settle(3);
    }

    public UpgradeWorld World { get; }

    public List<V1Node> Nodes { get; } =
        [new NodeCase("w1", "a").Build(), new NodeCase("w2", "b").Build(), new NodeCase("w3", "c").Build()];

    public bool HasLocalDisks { get; set; }

    /// <summary>False: successors never finish copying.</summary>
    public bool Copies { get; set; } = true;

    /// <summary>The most copies that callers could not reach at one time.</summary>
    public int MostAway { get; private set; }

    public Func<string, StorageReport, StorageReport> VaryReport { get; set; } = (_, report) => report;

    public List<V1PersistentVolumeClaim> Claims => World.All<V1PersistentVolumeClaim>();

    public V1Pod Primary => World.All<V1Pod>().Single(pod => pod.Name() == World.Status.Primary);

    public string Zones => string.Concat(Claims.Select(claim => claim.GetLabel(Names.ZoneLabel)).Order(StringComparer.Ordinal));

    /// <summary>Closes nodes with a taint, or with <c>cordon</c>.</summary>
    public void Close(string how, params string[] names) => Nodes.FindAll(node => names.Contains(node.Name())).ForEach(node => node.Spec =
        how == "cordon" ? new() { Unschedulable = true } : new() { Taints = [new() { Key = how, Effect = "NoSchedule" }] });

    public void OpenAll() => Nodes.ForEach(node => node.Spec = new());

    public int MinAvailable(string suffix) => ClusterPlanner.Plan(World.Observe()).Steps
        .OfType<PlanStep.Apply>().Select(step => step.Object)
        .OfType<V1PodDisruptionBudget>().Single(b => b.Name().EndsWith(suffix, StringComparison.Ordinal)).Spec.MinAvailable.ToInt();

    private IEnumerable<string> Places(V1Pod pod) => Nodes
        .Where(node => pod.Spec.NodeName is { } given ? node.Name() == given : node.Spec is { Unschedulable: null, Taints: null })
        .Where(node => pod.GetLabel(Names.ZoneLabel) is not { } zone || zone == node.GetLabel(ZoneKey))
        .Where(node => !HasLocalDisks || _homes.GetValueOrDefault(pod.Name(), node.Name()) == node.Name())
        .Where(node => pod.Spec.Containers[0].Resources?.Requests?.ContainsKey("cpu") != true || node.Status.Allocatable is null)
        .Select(node => node.Name());

    private bool IsUnschedulable(V1Pod pod)
    {
        pod.Status = new() { Conditions = [new() { Type = "PodScheduled", Status = "False", Reason = "Unschedulable", Message = "" }] };
        return !Places(pod).Any();
    }

    private ClusterSnapshot Vary(ClusterSnapshot seen)
    {
        Assert.All(_members.Values, name => Assert.Null(Assert.Single(seen.Claims, claim => claim.Name() == name).DeletionTimestamp()));
        var running = seen.Pods.Where(pod => pod.IsStorage() && pod.IsReady()).ToList();
        foreach (var copy in running.GroupBy(pod => pod.Spec.Hostname))
        {
            var wanted = copy.Select(pod => seen.Claims.Single(claim => claim.Name() == pod.Name()))
                .Where(claim => claim.GetLabel(Names.RoleLabel) is var role
                    && (role == Names.Storage || (role == Names.Successor && Copies)))
                .Select(claim => claim.Name()).Max(StringComparer.Ordinal);
            if (wanted is not null && wanted != _members.GetValueOrDefault(copy.Key))
            {
                (_members[copy.Key], _generation) = (wanted, _generation + 2);
            }
        }

        int reached = running.Count(pod => pod.Role() == Names.Storage && _members.ContainsValue(pod.Name()));
        MostAway = Math.Max(MostAway, _members.Count - reached);
        _homes.Keys.Except(seen.Claims.Select(claim => claim.Name())).ToList().ForEach(name => _homes.Remove(name));
        running.ForEach(pod => _homes[pod.Name()] = pod.Spec.NodeName);
        foreach (var claim in seen.Claims.Where(claim => _homes.ContainsKey(claim.Name())))
        {
            (claim.Spec.VolumeName, claim.Status.Capacity) = (claim.Name(), claim.Spec.Resources.Requests);
        }

        return seen with
        {
            Nodes = Nodes,
            StorageClasses = [.. seen.StorageClasses, new StorageClassCase("fast").Build()],
            Volumes = [.. _homes.Select(home => Volume(home.Key, home.Value))],
            Reports = seen.Reports.ToDictionary(
                r => r.Key, r => running.Exists(pod => pod.Name() == r.Key) ? Report(r.Key, r.Value.Storage?.Holdings) : r.Value),
        };
    }

    private PodReport Report(string name, IReadOnlyList<HoldingReport>? holdings)
    {
        var (state, membership) = _members.ContainsValue(name)
            ? (SegmentStates.Complete, MembershipStates.Member)
            : (SegmentStates.Repairing, MembershipStates.Learner);
        var segment = new SegmentReport { Epoch = 1, State = state, Membership = membership, Generation = _generation };
        return new(VaryReport(name, new StorageReport { State = "ready", Segments = [segment], Holdings = holdings ?? [] }), null, null);
    }

    private V1PersistentVolume Volume(string name, string node)
    {
        var (key, value) = HasLocalDisks ? ("topolvm.io/node", node) : (ZoneKey, Nodes.Find(n => n.Name() == node)?.GetLabel(ZoneKey));
        var term = new V1NodeSelectorTerm { MatchExpressions = [new() { Key = key, OperatorProperty = "In", Values = [value] }] };
        var spec = new V1PersistentVolumeSpec { NodeAffinity = new() { Required = new() { NodeSelectorTerms = [term] } } };
        return new() { Metadata = new() { Name = name }, Spec = spec };
    }
}
