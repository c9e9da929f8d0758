using Redoubt.Protocol;

namespace Redoubt.Storage.Snapshots;

/// <summary>A snapshot cannot be made, found or deleted.</summary>
/// <param name="refusal">Why, for programs.</param>
/// <param name="message">Why, and what to do.</param>
public sealed class SnapshotException(Refusal refusal, string message) : Exception(message)
{
    public Refusal Refusal => refusal;

    /// <summary>If the point is too old: the earliest LSN at which a branch can begin.</summary>
    internal ulong? Earliest { get; init; }
}
