using System.Collections.Concurrent;
using Redoubt.Storage.Disks;

namespace Redoubt.Storage.Window;

/// <summary>Divides one process's space for history between the root and its branches (docs/decisions/0251). Thread-safe.</summary>
internal sealed class WindowBudget(VolumeOptions options, DiskSpace disk)
{
    private const int VolumeParts = 4;
    private const int BranchParts = 4;
    private const int AssuredParts = 64;
    private readonly ConcurrentDictionary<string, long> _branches = [];

    /// <summary>The size limit of all windows together.</summary>
    public long MaxBytes => options.Tenant switch
    {
        { HistoryMaxBytes: > 0 and var chosen } => chosen,
        { HistoryCeilingBytes: > 0 and var ceiling } => Math.Min(ceiling, disk.Room.Total / VolumeParts),
        _ => disk.Room.Total / VolumeParts,
    };

    /// <summary>What the windows of all branches take, open or closed.</summary>
    public long BranchBytes => _branches.Sum(branch => branch.Value);

    /// <summary>The number of branches whose windows take any space.</summary>
    public int Branches => _branches.Count;

    /// <summary>The root's limit: everything except what the branches use of their part.</summary>
    public long ForRoot => MaxBytes - Math.Min(BranchBytes, ForBranches);

    /// <summary>Bytes to free, if positive. Branches are low at one and a half times the root's threshold, which is later.</summary>
    public long Lacking => Low + (Low * 3 / 4) - disk.Room.Free;

    /// <summary>So much stays until the disk is low, so that a disk which other files have nearly filled has some history.</summary>
    public long Assured => Low / AssuredParts;

    private long Low => disk.Thresholds(disk.Room.Total).Low;

    private long ForBranches => Math.Min(MaxBytes / BranchParts, Lacking > 0 ? Assured : long.MaxValue);

    public IEnumerable<string> Overdrawn()
    {
        long share = Share(_branches.Values);
        return _branches.Where(branch => branch.Value > share).Select(branch => branch.Key);
    }

    /// <summary>An equal share of the branches' part, and what smaller ones leave of theirs.</summary>
    public long ForBranch(string volume) =>
        Share([.. _branches.Where(other => other.Key != volume).Select(other => other.Value), long.MaxValue]);

    public bool HasHistory(string volume) => _branches.ContainsKey(volume);

    /// <summary>Records the size of a branch's window. Pass 0 for a branch that is gone.</summary>
    public void Note(string volume, long bytes)
    {
        if (bytes > 0)
        {
            _branches[volume] = bytes;
        }
        else
        {
            _branches.TryRemove(volume, out _);
        }
    }

    /// <summary>The size to which the largest must be cut for all to fit.</summary>
    private long Share(ICollection<long> sizes)
    {
        long left = ForBranches, count = sizes.Count;
        foreach (long size in sizes.Order())
        {
            if (size > left / count)
            {
                return left / count;
            }

            left -= size;
            count--;
        }

        return long.MaxValue;
    }
}
