using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;

namespace Redoubt.Operator.Planning.Streams;

/// <summary>All that the plan of one change stream depends on.</summary>
public sealed record StreamView
{
    public required ChangeStream Stream { get; init; }

    /// <summary>The cluster that <c>spec.cluster</c> names, or null if it does not exist.</summary>
    public required DatabaseCluster? Cluster { get; init; }

    public required OperatorOptions Options { get; init; }

    /// <summary>UTC, in whole seconds.</summary>
    public required DateTime Now { get; init; }

    public IReadOnlyList<ChangeStream> Neighbours { get; init; } = [];

    /// <summary>The pods with the stream's label, including those that an earlier stream of its name has left.</summary>
    public IReadOnlyList<V1Pod> Pods { get; init; } = [];

    public IReadOnlyList<V1Secret> ClusterSecrets { get; init; } = [];

    /// <summary>All nodes; empty when the operator may not see nodes.</summary>
    public IReadOnlyList<V1Node> Nodes { get; init; } = [];

    /// <summary>The report that the process in <see cref="Current"/> has just given, or null if it has not answered.</summary>
    public ChangeStreamReport? Report { get; init; }

    /// <summary>The primary's slots that no stream owns. They are listed only when the destination belongs to another stream.</summary>
    public IReadOnlyList<string> FreeSlots { get; init; } = [];

    /// <summary>Since when <see cref="Current"/> has been running without answering, in UTC.</summary>
    public DateTime? SilentSince { get; init; }

    /// <summary>Those of <see cref="KafkaSecret.Of"/> that exist. Read when <see cref="StreamPlan.NeedsReferences"/>.</summary>
    public IReadOnlyList<V1Secret>? KafkaSecrets { get; init; }

    /// <summary>The claim of <c>spec.folder</c>, if it exists. Read with <see cref="KafkaSecrets"/>.</summary>
    public V1PersistentVolumeClaim? Claim { get; init; }

    public IReadOnlyList<Refusal> Refusals { get; init; } = [];

    /// <summary>The stream's newest pod that has neither ended nor been deleted.</summary>
    public V1Pod? Current => Pods.Where(p => p.IsLiving() && Builders.Owners.Include(p.Metadata, Stream)).MaxBy(StreamNames.GenerationOf);
}
