using Redoubt.Control.Environments;
using Redoubt.History.Past;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;

namespace Redoubt.History.Commands;

/// <summary>The connections and settings that the hosting program gives a history command.</summary>
/// <param name="Storage">With the cluster's certificate.</param>
/// <param name="Bin">Folder with PostgreSQL's programs.</param>
/// <param name="Start">Starts a private PostgreSQL on a temporary branch; it fails with a <c>HistoryException</c>.</param>
internal sealed record HistoryHost(
    StorageClient Storage, string Root, string Bin, HistoryEnvironment Live, Func<Branch, CancellationToken, Task<IBranchServer>> Start)
{
    /// <summary>The caller's answer to <c>HistoryRequest.SnapshotPrompt</c>; null: it cannot give one.</summary>
    public Task<string>? SnapshotAnswer { get; init; }

    /// <summary>A temporary branch of the present takes the writes, and no snapshot is taken.</summary>
    public bool IsRehearsal { get; init; }
}
