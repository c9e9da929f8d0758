using Grpc.Core;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Orchestration.Branches;

/// <summary>
/// The workflow that creates or resets a branch: it records the new volume's id, then its scripts, and then asks storage. So a volume is
/// never created twice, and never without the scripts that mask its data.
/// </summary>
internal static class BranchCreation
{
    /// <summary>A platform that does not repeat the call gives up at one of the two reports.</summary>
    public enum Step { RecordVolume, RecordScripts, Create, ReportOpen, ReportRefusal }

    public static Step[] Plan(View view) => view switch
    {
        { IsWanted: false } => [],

        // Storage has decided against that id for good.
        { IsRecorded: false } or { Result.Code: StatusCode.Aborted } => [Step.RecordVolume],
        { HasScripts: false } => [Step.RecordScripts],
        { Result.IsOpen: true } => [Step.ReportOpen, Step.Create],
        { Result.Error: not null } => [Step.ReportRefusal, Step.Create],
        _ => [Step.Create],
    };

    /// <param name="IsWanted">False once storage has the volume.</param>
    /// <param name="IsRecorded">The new volume has its id.</param>
    /// <param name="Result">The result of the last call for that id; null: there was none.</param>
    public sealed record View(bool IsWanted, bool IsRecorded, bool HasScripts, CallResult? Result);
}
