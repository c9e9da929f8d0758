using Redoubt.Orchestration.Storage;

namespace Redoubt.History.Changes;

/// <summary>What the WAL in storage tells of transactions and blocks. It needs no compute.</summary>
/// <param name="storage">With the root's certificate. The caller disposes it.</param>
/// <param name="root">The cluster's volume.</param>
internal sealed class ChangeLog(StorageClient storage, string root)
{
    public Task<Commit> FindAsync(ulong xid, CancellationToken cancellation) => throw Missing();

    public Task<ChangedBlocks> ChangedByAsync(Commit commit, CancellationToken cancellation) => throw Missing();

    public Task<IReadOnlyDictionary<uint, ChangedBlocks>?> ChangedAsync(ulong fromLsn, ulong toLsn, CancellationToken cancellation) =>
        throw Missing();

    public Task<IReadOnlyDictionary<uint, ChangedBlocks>?> ChangedInBranchAsync(string branchVolume, CancellationToken cancellation) =>
        throw Missing();

    public Task<IReadOnlyList<Commit>> UndosOfAsync(Commit commit, CancellationToken cancellation) => throw Missing();

    private NotImplementedException Missing() => new($"{storage} {root}");
}
