using Redoubt.Local.Clusters;

namespace Redoubt.Local.Requests;

/// <summary>What it answers.</summary>
/// <param name="Error">Why not; null when done.</param>
/// <param name="Done">What was done, in words.</param>
/// <param name="Storage">Of "load": the copies that run.</param>
internal sealed record ControlAnswer(
    string? Error, int ExitCode, ClusterStatus? Status, string? Done, BranchAnswer? Branches = null, StreamAnswer? Streams = null,
    ImportAnswer? Import = null, UpgradeAnswer? Upgrade = null, HistoryLaunch? History = null,
    IReadOnlyList<StorageLaunch>? Storage = null)
{
    /// <summary>Of "kept list".</summary>
    public IReadOnlyList<KeptCount>? Kept { get; init; }

    /// <summary>The parts of <see cref="Error"/>; null from a supervisor of release 0.4.0, whose clients read only the sentence.</summary>
    public ErrorParts? Parts { get; init; }

    public static ControlAnswer Of(CliException failure) =>
        new(failure.Message, failure.ExitCode, null, null) { Parts = new(failure.Code, failure.Cause, failure.Advice) };

    /// <summary>Null when the request was done.</summary>
    public CliException? ToFailure() => this switch
    {
        { Parts: { } parts } => new CliException(parts.Cause, parts.Advice, parts.Code) { ExitCode = ExitCode },
        { Error: { } sentence } => new CliException(sentence, ExitCode),
        _ => null,
    };

    internal sealed record ErrorParts(FailureCode Code, string Cause, string? Advice);
}
