namespace Redoubt.Control.Status;

/// <summary>A segment's progress in copying the pages of the snapshot or archive that it is restored from.</summary>
/// <param name="Pages">Pages copied.</param>
/// <param name="Of">Estimate of all pages.</param>
/// <param name="Problem">Why copying is stalled; null when it is not.</param>
public sealed record HydrationReport(long Pages, long Of, string? Problem = null);
