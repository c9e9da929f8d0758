namespace Redoubt.Control.Status;

/// <summary>How far a standby cluster is behind the archive that it follows.</summary>
/// <param name="Place">URL of the archive, without its query.</param>
/// <param name="LagMs">All that the archive held this many milliseconds ago has arrived.</param>
/// <param name="Problem">Why following is stalled; null when it is not.</param>
public sealed record FollowReport(string? Place, long LagMs, string? Problem)
{
    /// <summary>A notice that an in-place restore has replaced the volume that is followed; null when none has.</summary>
    public string? Superseded { get; init; }
}
