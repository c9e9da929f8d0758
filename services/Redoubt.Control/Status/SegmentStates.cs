namespace Redoubt.Control.Status;

/// <summary>States of one copy of a protection group.</summary>
public static class SegmentStates
{
    /// <summary>The segment has all of the group's durable WAL.</summary>
    public const string Complete = "complete";

    /// <summary>The segment lacks WAL and fetches it from its peers.</summary>
    public const string Behind = "behind";

    /// <summary>The segment is being rebuilt, or has not joined the volume yet.</summary>
    public const string Repairing = "repairing";

    /// <summary>The segment takes no WAL and serves no pages.</summary>
    public const string Failed = "failed";

    /// <summary>Reported by the operator: the pod is not ready yet.</summary>
    public const string Starting = "starting";

    /// <summary>Reported by the operator: the copy has no pod.</summary>
    public const string Missing = "missing";

    /// <summary>Reported by the operator: the pod does not answer.</summary>
    public const string Unreachable = "unreachable";

    public static IReadOnlyList<string> All { get; } = [Complete, Behind, Repairing, Failed, Starting, Missing, Unreachable];
}
