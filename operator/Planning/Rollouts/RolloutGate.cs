using k8s.Models;

namespace Redoubt.Operator.Planning.Rollouts;

/// <summary>
/// Every plan asks the gate before it replaces a pod that serves for being outdated. The gate remembers what it was asked, so a plan
/// without a hold shows all that a rollout would do (docs/internals/operator.md).
/// </summary>
internal sealed class RolloutGate(RolloutHold? hold)
{
    /// <summary>The names of all pods that are outdated, or need a restart.</summary>
    public SortedSet<string> Pods { get; } = new(StringComparer.Ordinal);

    /// <summary>The storage pods among <see cref="Pods"/>.</summary>
    public List<string> StoragePods { get; } = [];

    /// <summary>The new images and parameters, in words.</summary>
    public List<string> Changes { get; } = [];

    public bool IsPending => Pods.Count + Changes.Count > 0;

    /// <summary>Whether a pod differs from the wanted one, and does not merely need a restart.</summary>
    public bool ChangesPods { get; private set; }

    public bool ChangesParameters { get; private set; }

    public bool ChangesStorageImage { get; private set; }

    /// <summary>Whether an image changes that the operator chooses, because the spec names none.</summary>
    public bool ChangesDefaultImage { get; private set; }

    /// <summary>Set by a major upgrade. It runs the newest compute image, so storage must be up to date now.</summary>
    public bool NeedsStorage { get; set; }

    /// <summary>Whether outdated computes and gateways keep running.</summary>
    public bool IsClosed => hold is { Scope: not RolloutScope.Everything };

    /// <summary>Notes outdated computes or gateways. Returns whether those that serve must keep running.</summary>
    public bool Holds(IReadOnlyCollection<V1Pod> outdated)
    {
        ChangesPods |= outdated.Count > 0;
        Pods.UnionWith(outdated.Select(pod => pod.Name()));
        return IsClosed;
    }

    /// <summary>The same for storage pods, or a pool's nodes.</summary>
    public bool HoldsStorage(IReadOnlyCollection<V1Pod> outdated)
    {
        Holds(outdated);
        StoragePods.AddRange(outdated.Select(pod => pod.Name()));
        return hold is { Scope: RolloutScope.Nothing };
    }

    public void NoteStorageImage(string wanted, bool isDefault)
    {
        ChangesStorageImage = true;
        ChangesDefaultImage |= isDefault;
        Changes.Add($"storage image {wanted}");
    }

    public void NoteComputeImage(string wanted, bool isDefault)
    {
        ChangesDefaultImage |= isDefault;
        Changes.Add($"compute image {wanted}");
    }

    public void NoteRestart(V1Pod pod, IEnumerable<string> parameters)
    {
        ChangesParameters = true;
        Pods.Add(pod.Name());
        Changes.AddRange(parameters.Select(name => $"parameter {name}"));
    }
}
