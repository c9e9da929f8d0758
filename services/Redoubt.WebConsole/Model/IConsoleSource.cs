using Redoubt.Control.History;
using Redoubt.Control.Load;

namespace Redoubt.WebConsole.Model;

/// <summary>One cluster as the console reads it, on one machine or on Kubernetes. No call changes it or wakes its database.</summary>
/// <remarks>Calls run concurrently. The page shows the message of any exception, so it is one sentence that says what to do.</remarks>
public interface IConsoleSource
{
    /// <summary>How the user's command line names the cluster.</summary>
    CommandStyle Style { get; }

    /// <summary>Called about once a second while a page is visible.</summary>
    Task<ClusterView> ReadClusterAsync(CancellationToken cancellation);

    /// <summary>Called every few seconds while a page that shows branches is visible.</summary>
    Task<IReadOnlyList<BranchView>> ReadBranchesAsync(CancellationToken cancellation);

    /// <summary>Called every few seconds while the page of backups is visible.</summary>
    Task<IReadOnlyList<SnapshotView>> ReadSnapshotsAsync(CancellationToken cancellation);

    /// <param name="branch">Null: the cluster itself.</param>
    /// <param name="query">Its <see cref="LoadQuery.Volume"/> is empty; the source fills it in.</param>
    Task<LoadReport> ReadLoadAsync(string? branch, LoadQuery query, CancellationToken cancellation);

    /// <summary>Runs <c>history</c>, <c>diff</c>, or <c>undo</c> without <c>--apply</c>. One call runs at a time.</summary>
    /// <param name="request">The source adds <see cref="HistoryRequest.Command"/> and the cluster's arguments.</param>
    /// <param name="output">Gets the command's standard output. It cancels the call when it has had enough.</param>
    /// <param name="cancellation">Ends the command, which cleans up before the call returns or throws.</param>
    Task<HistoryOutcome> RunHistoryAsync(HistoryRequest request, Stream output, CancellationToken cancellation);
}
