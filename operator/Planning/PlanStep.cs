using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Control.Replicas;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>One thing to do. Steps are done in order; each may be repeated without harm.</summary>
/// <param name="Why">The reason in words for the log, empty for the ordinary upkeep of an object.</param>
public abstract record PlanStep(string Why)
{
    /// <summary>Events to record once the step is done, and only then.</summary>
    public IReadOnlyList<PlannedEvent> Told { get; init; } = [];

    /// <summary>
    /// True: the step is done only if the last unconditional step before it was; false: only if that was refused; null: in any case.
    /// </summary>
    public bool? IfPreviousDone { get; init; }

    /// <summary>Send an order to an agent. One that does not arrive is no refusal: the next plan repeats it.</summary>
    public sealed record Order(V1Pod Pod, AgentOrder What) : PlanStep("");

    /// <summary>Ask a primary's agent once more. The step counts as done only if the primary still sleeps.</summary>
    public sealed record ConfirmAsleep(V1Pod Pod) : PlanStep("");

    /// <summary>Make the object be like this, by server-side apply, unless it is already.</summary>
    /// <param name="Object">Holds only the fields that the operator owns.</param>
    /// <param name="Optional">Whether the cluster gets on without it when the server does not know the kind.</param>
    public sealed record Apply(IKubernetesObject<V1ObjectMeta> Object, bool Optional = false) : PlanStep("")
    {
        /// <summary>Of a Secret: the one that the plan has read. It may be changed or deleted by the time of the step.</summary>
        public V1ObjectMeta? Read { get; init; }
    }

    /// <summary>Create the object if there is none of its name.</summary>
    public sealed record Create(IKubernetesObject<V1ObjectMeta> Object, string Why) : PlanStep(Why);

    /// <summary>Delete an object.</summary>
    /// <param name="Type">Its kind.</param>
    /// <param name="Key">Its name.</param>
    /// <param name="Uid">Only this very one; null: the one of that name, if it is ours.</param>
    /// <param name="GraceSeconds">Null: its own grace period.</param>
    /// <param name="Why">The reason in words.</param>
    public sealed record Delete(ResourceType Type, ObjectKey Key, string? Uid, int? GraceSeconds, string Why) : PlanStep(Why);

    /// <summary>Ask the server whether it would take a pod, before one that serves makes way for it.</summary>
    /// <param name="Pod">The pod.</param>
    /// <param name="Instead">The one that makes way.</param>
    public sealed record CheckPod(V1Pod Pod, V1Pod Instead) : PlanStep("");

    /// <summary>Change the CPU of a compute pod's container in place. A null limit stays as it is.</summary>
    public sealed record ResizePod(ObjectKey Key, ResourceQuantity Request, ResourceQuantity? Limit) : PlanStep("");

    /// <summary>Set annotations of a pod.</summary>
    public sealed record AnnotatePod(ObjectKey Key, IReadOnlyDictionary<string, string> Annotations, string Why) : PlanStep(Why);

    /// <summary>Set labels and annotations of a pod at once; null takes one off.</summary>
    public sealed record MarkPod(
        ObjectKey Key, IReadOnlyDictionary<string, string?> Labels, IReadOnlyDictionary<string, string?> Annotations, string Why) : PlanStep(Why);

    /// <summary>Set annotations of an object that is not applied.</summary>
    public sealed record Annotate(ResourceType Type, ObjectKey Key, IReadOnlyDictionary<string, string> Annotations, string Why) : PlanStep(Why);

    /// <summary>A JSON merge patch. Nothing happens when the object is gone.</summary>
    public sealed record Patch(ResourceType Type, ObjectKey Key, JsonObject Fields, string Why) : PlanStep(Why);

    /// <summary>Become the owner of an object that a backup has restored without one.</summary>
    public sealed record Own(ResourceType Type, V1ObjectMeta Read) : PlanStep("it has no owner");

    /// <summary>Remove the cluster from the owners of an object. An apply cannot: it does not own the fields that a create has set.</summary>
    public sealed record Disown(ResourceType Type, ObjectKey Key, string Why) : PlanStep(Why);

    /// <summary>Put the operator's finalizer and its name on the cluster, or take them off.</summary>
    /// <param name="Present">Whether they shall be there.</param>
    /// <param name="Claim">Value of the annotation that names the operator; null when it is taken off.</param>
    public sealed record SetFinalizer(bool Present, string? Claim = null) : PlanStep(Present ? "" : "everything of the cluster is gone")
    {
        /// <summary>Only the claim's time changes, so the other steps do not depend on it.</summary>
        public bool IsRenewal { get; init; }
    }
}
