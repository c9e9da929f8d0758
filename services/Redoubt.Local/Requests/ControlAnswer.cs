using Redoubt.Local.Clusters;

namespace Redoubt.Local.Requests;

/// <summary>What it answers.</summary>
/// <param name="Error">Why not; null when done.</param>
/// <param name="ExitCode">For the command.</param>
/// <param name="Status">Of "status".</param>
/// <param name="Done">What was done, in words.</param>
/// <param name="Branches">Of "branch".</param>
/// <param name="Streams">Of "stream".</param>
/// <param name="Import">Of "import".</param>
/// <param name="Upgrade">Of "upgrade".</param>
/// <param name="History">Of "history".</param>
/// <param name="Storage">Of "load": the copies that run.</param>
internal sealed record ControlAnswer(
    string? Error, int ExitCode, ClusterStatus? Status, string? Done, BranchAnswer? Branches = null, StreamAnswer? Streams = null,
    ImportAnswer? Import = null, UpgradeAnswer? Upgrade = null, HistoryLaunch? History = null,
    IReadOnlyList<StorageLaunch>? Storage = null)
{
    /// <summary>Of "kept list".</summary>
    public IReadOnlyList<KeptCount>? Kept { get; init; }
}
