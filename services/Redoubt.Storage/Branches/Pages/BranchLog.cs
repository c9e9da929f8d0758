namespace Redoubt.Storage.Branches.Pages;

/// <summary>The parent's WAL from a branch's pin to the branch's beginning, as log frames. It throws if the WAL ends early.</summary>
/// <param name="after">End of the group's last entry that is not needed; the first frame may begin earlier.</param>
/// <param name="upTo">Volume LSN; the last frame may reach beyond it.</param>
internal delegate IAsyncEnumerable<ReadOnlyMemory<byte>> BranchLog(int group, ulong after, ulong upTo, CancellationToken cancellation);
