using Redoubt.Control.Status;
using Redoubt.Processes;
using Redoubt.Storage.Disks;

namespace Redoubt.Storage.Window;

/// <summary>
/// Tracks the start of a root's or a branch's history window, for all its groups (docs/decisions/0204). The start is the last commit
/// older than the window, or later if a limit demands it. It never moves back. Thread-safe.
/// </summary>
/// <param name="disk">The volume's disk space, which is a <see cref="BranchSpace"/> for a branch.</param>
internal sealed class HistoryWindow(VolumeOptions options, DiskSpace disk, WindowBudget budget)
{
    private const int BranchParts = 4;
    private const int MemoryParts = 8;
    private const int BytesPerFrame = 8;
    private readonly Lock _gate = new();
    private readonly WindowUsage[] _usage = [.. Enumerable.Repeat(WindowUsage.None, options.Shape.Groups)];
    private readonly int _frames = (int)Math.Min(
        int.MaxValue / 2, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / MemoryParts / BytesPerFrame / options.Shape.Groups);
    private ulong _start;
    private string? _limit;

    public TimeSpan Length => options.Tenant.HistoryWindow;

    public WindowBudget Budget => budget;

    /// <summary>The most frames of one group that may be indexed in memory.</summary>
    public int MaxFrames => _frames / Parts;

    /// <summary>Each log file is open. Connections and page stores may have seven eighths of the descriptors.</summary>
    public int MaxFiles { get; init; } = Descriptors.Limit / 16;

    /// <summary>The LSN from which versions and WAL are kept; 0 if all are.</summary>
    public ulong Start => Volatile.Read(ref _start);

    /// <summary>True if it usually has the WAL of the primary's files anyway, so that holding that WAL takes no more space.</summary>
    public bool IsLarge => Length >= TimeSpan.FromHours(1) && Budget.MaxBytes >= 1 << 30;

    /// <summary>True while the disk is low: nothing is kept for the window then, even if maintenance fails to move its start.</summary>
    public bool IsSuspended => disk.Room.State >= DiskState.Low;

    /// <summary>The bytes of WAL and old page versions that the window keeps.</summary>
    public long Bytes
    {
        get
        {
            lock (_gate)
            {
                return AllBytesFrom(_start);
            }
        }
    }

    /// <summary>The limit that last moved the start, one of <see cref="HistoryLimits"/>; null: none has.</summary>
    /// <remarks>A restart forgets the limit, so a window within a tenth of its size limit is reported as limited too.</remarks>
    public string? Limit => IsSuspended ? HistoryLimits.Space
        : Volatile.Read(ref _limit) ?? (IsNearlyFull ? HistoryLimits.Size : null);

    private long MaxBytes =>
        disk is BranchSpace branch ? Math.Min(budget.ForBranch(options.Volume), branch.Limit / BranchParts) : budget.ForRoot;

    /// <summary>A branch is low at three quarters of its size limit.</summary>
    private long Lacking => disk is BranchSpace branch ? branch.Used - (branch.Limit / 8 * 5) : budget.Lacking;

    /// <summary>All branches together get a quarter of the memory and the descriptors that the root gets.</summary>
    private int Parts => disk is BranchSpace ? BranchParts * Math.Clamp(budget.Branches, 1, options.Node.MaxOpenBranches) : 1;

    private bool IsNearlyFull
    {
        get
        {
            long maxBytes = MaxBytes;
            lock (_gate)
            {
                return BytesFrom(_start) > maxBytes - (maxBytes / 10);
            }
        }
    }

    public void Note(int group, WindowUsage usage)
    {
        lock (_gate)
        {
            _usage[group] = usage;
        }
    }

    /// <param name="aged">End of the last commit that is older than the window; 0: none is known.</param>
    /// <param name="boundary">The first LSN from a given one on at which the window can begin; null: only the end of the WAL.</param>
    public void Advance(ulong aged, Func<ulong, ulong?> boundary)
    {
        var room = disk.Room;
        long maxBytes = MaxBytes, maxFiles = MaxFiles / Parts, lacking = Lacking;
        long assured = disk is BranchSpace || room.State >= DiskState.Low ? -1 : budget.Assured;
        lock (_gate)
        {
            if (aged >= _start)
            {
                MoveTo(aged, aged > _start ? null : _limit);
            }

            Yield(HistoryLimits.Memory, boundary, start => _usage.All(usage => start >= usage.IndexedFrom));
            Yield(HistoryLimits.OpenFiles, boundary, start => _usage.Sum(usage => usage.Files.Count(f => f.MaxEnd > start)) <= maxFiles);
            Yield(HistoryLimits.Size, boundary, start => BytesFrom(start) <= maxBytes);
            if (lacking > 0 || room.State >= DiskState.Low)
            {
                // Only WAL counts here. It is free at once, while versions would be given up again in every round until they are gone.
                long allowed = room.State >= DiskState.Low ? -1 : LogBytesFrom(_start) - lacking;
                Yield(HistoryLimits.Space, boundary, start => LogBytesFrom(start) <= allowed || AllBytesFrom(start) <= assured);
            }

            if (disk is BranchSpace)
            {
                budget.Note(options.Volume, BytesFrom(_start));
            }
        }
    }

    /// <summary>For the size limit. A dropped table takes no more space than before, so only a user's limit counts it.</summary>
    private long BytesFrom(ulong start) => _usage.Sum(usage => usage.Bytes(start, withDrops: options.Tenant.HistoryMaxBytes > 0));

    private long AllBytesFrom(ulong start) => _usage.Sum(usage => usage.Bytes(start, withDrops: true));

    private long LogBytesFrom(ulong start) => _usage.Sum(usage => usage.LogBytes(start));

    /// <summary>Moves the start to the first LSN that fits a limit, found by binary search, or else to the end of the WAL.</summary>
    private void Yield(string limit, Func<ulong, ulong?> boundary, Func<ulong, bool> fits)
    {
        ulong end = _usage.Max(usage => usage.Applied), low = _start, high = end;
        if (low >= high || fits(low))
        {
            return;
        }

        while (low < high)
        {
            ulong middle = low + ((high - low) / 2);
            (low, high) = fits(middle) ? (low, middle) : (middle + 1, high);
        }

        MoveTo(boundary(low) ?? end, limit);
    }

    private void MoveTo(ulong start, string? limit)
    {
        Volatile.Write(ref _limit, limit);
        Volatile.Write(ref _start, start);
    }
}
