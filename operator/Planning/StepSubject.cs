using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>What a step of a plan does to which object. The API server's refusals are remembered under it.</summary>
/// <param name="Action">What is done, for the log; null: the object is created or applied.</param>
/// <param name="Kind">The object's kind.</param>
/// <param name="Name">The object's name. New pods and claims have their role instead: when one is refused, its likes are not tried.</param>
public sealed record StepSubject(string? Action, string Kind, string Name)
{
    private const string Resize = "resize";
    private const string DryRun = "dry run";

    /// <summary>The label that makes a replica the primary.</summary>
    public static StepSubject Promotion { get; } = new("promotion", ResourceType.Pods.Kind, Names.Replica);

    public bool IsResize => Action == Resize;

    public bool IsDryRun => Action == DryRun;

    /// <summary>The role of the pods that are created or checked by a dry run; null for any other step.</summary>
    public string? NewPodRole => Kind == ResourceType.Pods.Kind && Action is null or DryRun ? Name : null;

    public static StepSubject Of(ResourceType type, string name) => new(null, type.Kind, name);

    public static StepSubject PodsOf(string role) => Of(ResourceType.Pods, role);

    public static StepSubject DryRunOf(string role) => new(DryRun, ResourceType.Pods.Kind, role);

    public static StepSubject DeletionOf(ResourceType type, string name) => new("deletion", type.Kind, name);

    public static StepSubject ResizeOf(string pod) => new(Resize, ResourceType.Pods.Kind, pod);

    /// <summary>Whether the step creates or applies an object of that kind.</summary>
    public bool Writes(ResourceType type) => Action is null && Kind == type.Kind;

    public override string ToString() => Action is null ? $"{Kind} {Name}" : $"{Action} of {Kind} {Name}";
}
