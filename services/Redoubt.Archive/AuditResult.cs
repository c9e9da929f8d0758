namespace Redoubt.Archive;

/// <param name="Bases">The number of base backups that have a manifest for every group.</param>
/// <param name="Window">What can be restored; null: nothing.</param>
/// <param name="Problem">What is wrong with the newest base backup or the log after it; null: nothing, or there is no base backup.</param>
public sealed record AuditResult(int Bases, RestoreWindow? Window, string? Problem)
{
    /// <summary>True when the newest base backup is whole and the log after it has no gap.</summary>
    public bool IsHealthy => Window is not null && Problem is null;
}
