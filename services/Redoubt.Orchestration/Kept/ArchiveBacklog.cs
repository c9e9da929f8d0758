using System.Diagnostics;
using Redoubt.Orchestration.Storage;
using Redoubt.Wal;

namespace Redoubt.Orchestration.Kept;

/// <summary>What the archive would lack for good if a volume were deleted now.</summary>
/// <param name="Reason">Why the archive is incomplete, as a clause for a message.</param>
/// <param name="IsStalled">Archiving fails, so that waiting alone may not help.</param>
/// <param name="Progress">The archive's size in bytes, as the copies report it. Growth shows that an upload advances.</param>
internal sealed record ArchiveBacklog(string Reason, bool IsStalled, long Progress)
{
    /// <summary>Storage retries a failing store every ten seconds at least.</summary>
    private static readonly TimeSpan FailureTimeout = TimeSpan.FromSeconds(12), StallTimeout = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Waits for as long as the archive advances.</summary>
    /// <returns>The remaining backlog, or null if the archive has everything.</returns>
    public static async Task<ArchiveBacklog?> AwaitAsync(Func<Task<ArchiveBacklog?>> observe, CancellationToken cancellation)
    {
        var stalled = Stopwatch.StartNew();
        long progress = 0;
        while (await observe() is { } backlog)
        {
            if (backlog.Progress > progress)
            {
                stalled.Restart();
                progress = backlog.Progress;
            }

            if (stalled.Elapsed > (backlog.IsStalled ? FailureTimeout : StallTimeout))
            {
                return backlog;
            }

            await Task.Delay(PollInterval, cancellation);
        }

        return null;
    }

    /// <param name="copies">All copies, by index. The volume must have an archive and no writer.</param>
    /// <param name="last">The LSN of the volume's last state, if it is known.</param>
    /// <param name="awaitsDisks">The volume has had a database, and its disks may come back. Empty ones then prove nothing.</param>
    /// <returns>Null: the copies prove that nothing would be lost.</returns>
    public static ArchiveBacklog? Of(IReadOnlyList<InventoryCopy> copies, int writeQuorum, Lsn? last = null, bool awaitsDisks = false)
    {
        // No primary has ever opened these disks, so they have no commit.
        if (copies.All(copy => copy.Answers && copy.Segments.All(segment => segment.Epoch == 0)))
        {
            return awaitsDisks ? new("its disks are empty", IsStalled: true, Progress: 0) : null;
        }

        var archives = copies.SelectMany(copy => copy.Segments).Select(segment => segment.Archive).ToList();
        long progress = archives.Sum(archive => archive?.Bytes ?? 0);
        var inventory = new Inventory(copies, writeQuorum);
        if (inventory.IsArchived(last))
        {
            return null;
        }

        if (archives.Find(archive => archive?.Problem is not null) is { } failing)
        {
            return new($"archiving is stalled: {failing.Problem!.TrimEnd('.')}", true, progress);
        }

        if (inventory.UnarchivedBranches.Order(StringComparer.Ordinal).FirstOrDefault() is { } branch)
        {
            return new($"the backup of branch {branch} is not complete", false, progress);
        }

        bool hasQuorum = copies.Count(copy => copy.IsIntact) >= writeQuorum;
        return new(hasQuorum ? "the upload has not finished" : "too few storage copies serve to tell", false, progress);
    }
}
