using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The storage of a cluster: how many copies there are, how large they are, and where they run.</summary>
public sealed class StorageSpec
{
    /// <summary>The number of copies that a cluster outside a small pool gets when its manifest names none.</summary>
    public const int UsualCopies = 6;

    /// <summary>The manifest's number of copies, or else <see cref="DatabaseClusterStatus.Copies"/>; null: neither has one.</summary>
    [JsonPropertyName("copies")] public int? KnownCopies { get; set; }

    /// <summary>The number of copies: 6 (write quorum 4, read quorum 3), 3 (both quorums 2) or 1.</summary>
    [JsonIgnore]
    public int Copies
    {
        get => KnownCopies ?? UsualCopies;
        set => KnownCopies = value;
    }

    /// <summary>Protection groups over which pages are striped; every storage pod holds one segment of each.</summary>
    [JsonPropertyName("groups")] public int Groups { get; set; } = 1;

    /// <summary>Copies that hold each page: 6 or 3; all of them when absent.</summary>
    [JsonPropertyName("pageCopies")] public int? PageCopies { get; set; }

    /// <summary>Shards into which the pages are divided: 1, or 2 with three page copies; 1 when absent.</summary>
    [JsonPropertyName("pageShards")] public int? PageShards { get; set; }

    /// <summary>Size of the volume of each copy, a Kubernetes quantity of bytes; may grow.</summary>
    [JsonPropertyName("size")] public string Size { get; set; } = "10Gi";

    /// <summary>The StoragePool that holds the copies, as <c>NAME</c> or <c>NAMESPACE/NAME</c>; null: each copy has its own pod.</summary>
    [JsonPropertyName("pool")] public string? Pool { get; set; }

    /// <summary>Automatic growth of the storage volumes; null: they grow only when <see cref="Size"/> is raised.</summary>
    [JsonPropertyName("autoGrow")] public AutoGrowSpec? AutoGrow { get; set; }

    [JsonPropertyName("storageClassName")] public string? StorageClassName { get; set; }

    /// <summary>Node label that names the zone of a node.</summary>
    [JsonPropertyName("topologyKey")] public string TopologyKey { get; set; } = "topology.kubernetes.io/zone";

    /// <summary>The zones to spread the copies over; null: the zones that the nodes have.</summary>
    [JsonPropertyName("zones")] public IList<string>? Zones { get; set; }

    /// <summary><c>Required</c>: no two copies share a node. <c>Preferred</c>: they may if they must.</summary>
    [JsonPropertyName("antiAffinity")] public string AntiAffinity { get; set; } = "Preferred";

    [JsonPropertyName("resources")] public ContainerResources? Resources { get; set; }

    /// <summary>Each field that is set replaces the same field of <see cref="DatabaseClusterSpec.Scheduling"/>.</summary>
    [JsonPropertyName("scheduling")] public SchedulingSpec? Scheduling { get; set; }

    [JsonPropertyName("podTemplate")] public PodTemplateSpec? PodTemplate { get; set; }

    /// <summary>Makes the spec of a copy of a cluster begin with the size to which the cluster's volumes have grown.</summary>
    /// <param name="grown">The cluster's <see cref="DatabaseClusterStatus.StorageSize"/>.</param>
    public void StartAt(string? grown)
    {
        Size = Larger(Size, grown ?? Size);
        AutoGrow?.Limit = Larger(AutoGrow.Limit, Size);

        static string Larger(string a, string b) => new ResourceQuantity(b).ToDecimal() > new ResourceQuantity(a).ToDecimal() ? b : a;
    }
}
