using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Rollouts;
using Redoubt.Operator.Tests.Upgrades;

namespace Redoubt.Operator.Tests.Rollouts;

/// <summary>A cluster in memory with three copies, a replica and gateways, whose operator a test can upgrade.</summary>
internal sealed class RolloutWorld
{
    /// <summary>The golden cases' time is shortly after three on 2 January 2026.</summary>
    public static readonly MaintenanceSpec Nightly = new() { Window = new() { Schedule = "0 1 * * *", Duration = "1h" } };

    public static readonly DateTime Opening = new(2026, 1, 3, 1, 0, 0, DateTimeKind.Utc);

    public RolloutWorld(MaintenanceSpec? maintenance, Action<DatabaseClusterSpec>? arrange = null)
    {
        World = new UpgradeWorld(spec =>
        {
            spec.Storage.Copies = 3;
            spec.Replicas = 1;
            spec.Maintenance = maintenance;
            arrange?.Invoke(spec);
        });
        World.Vary = seen => Vary(seen with { Options = Release(seen.Options, Tag), Turn = Turn });
        World.Made.Clear();
    }

    public UpgradeWorld World { get; }

    /// <summary>The tag of the operator's images.</summary>
    public int Tag { get; set; } = 1;

    public RolloutTurn Turn { get; set; }

    public Func<ClusterSnapshot, ClusterSnapshot> Vary { get; set; } = seen => seen;

    public RolloutStatus? Rollout => World.Status.Rollout;

    public static OperatorOptions Release(OperatorOptions options, int tag) => options with
    {
        StorageImage = $"redoubt:{tag}",
        ComputeImages = new Dictionary<int, string> { [17] = $"redoubt-compute:{tag}-pg17", [18] = $"redoubt-compute:{tag}-pg18" },
    };

    /// <summary>The distinct tags of the images of the pods with these roles, such as <c>1</c> or <c>1 2</c>.</summary>
    public string Tags(params string[] roles) => string.Join(
        ' ', roles.SelectMany(World.Pods).Select(pod => pod.Spec.Containers[0].Image.Split(':')[1][..1]).Distinct().Order());

    public void Lose(string role)
    {
        var pod = World.Pods(role)[0];
        World.Remove(value => ReferenceEquals(value, pod));
    }

    public void Annotate(string name, string? value) => World.Cluster.SetAnnotation(name, value);

    /// <summary>Plans for a while, and asserts that the rollout waits in a cluster that Flux and Argo CD take for healthy.</summary>
    public void AssertWaits(string reason)
    {
        World.Settle(12);
        Assert.Equal((RolloutStatus.Pending, reason), (Rollout?.Phase, Rollout?.Reason));
        Assert.Equal(reason, World.Condition(ConditionTypes.RolloutPending)?.Reason);
        Assert.Equal(("Ready", "False"), (World.Status.Phase, World.Condition(ConditionTypes.Progressing)!.Status));
        Assert.Null(World.Condition(ConditionTypes.Reconciling) ?? World.Condition(ConditionTypes.Stalled));
    }

    public void Finish()
    {
        World.Round();
        World.RunUntil(() => Rollout is null);
        Assert.Null(World.Condition(ConditionTypes.RolloutPending));
    }
}
