using Redoubt.Processes;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Peers;

namespace Redoubt.Storage.Segments;

/// <summary>How much log a segment keeps that is applied and flushed: what another copy still lacks, within a budget; what a replication slot, the writer
/// or the archive needs, until the disk is critically low; of the rest, a little.</summary>
/// <param name="options">The process's.</param>
/// <param name="disk">Where it is kept: when room gets tight, no more is kept than is being written.</param>
/// <param name="peersHave">End of the log that every other copy is known to have; 0 while one of them was never heard.</param>
internal sealed class LogRetention(VolumeOptions options, DiskSpace disk, Func<ulong> peersHave)
{
    /// <summary>Files that are kept in any case: a copy that restarts, or lost a batch, finds its log.</summary>
    private const int UsualFiles = 4;

    /// <summary>Log of all groups may take one part of so many of the volume.</summary>
    private const int VolumeParts = 8;
    private const long LargestUnflushed = 64 << 20;

    /// <summary>Needed log goes one part of so many at a time, the oldest first. An abandoned slot then costs the others nothing.</summary>
    private const int GivenUpParts = 16;

    /// <summary>What the chain's index takes of memory.</summary>
    private const int BytesPerFrame = 8;

    /// <summary>A copy that took pages comes for the log after them within this time.</summary>
    private static readonly TimeSpan PromiseTime = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();

    /// <summary>From which LSN on, and when that was said last. Each ends by itself: a later rebuild does not keep an earlier one's log.</summary>
    private readonly Dictionary<ulong, long> _promises = [];

    /// <summary>Where all, and where two, holders of the partitions that this copy lacks have flushed (<see cref="Holders"/>).</summary>
    public Func<(ulong All, ulong Two)> HoldersFlushed { get; init; } = () => (ulong.MaxValue, ulong.MaxValue);

    /// <summary>Log after this LSN stays, whatever the budget: a branch's archive lacks it.</summary>
    public Func<ulong> Unarchived { get; init; } = static () => ulong.MaxValue;

    /// <summary>The volume's archive needs the log after this LSN.</summary>
    public Func<ulong> ArchiveNeeds { get; init; } = static () => ulong.MaxValue;

    /// <summary>Bytes of the finished log files.</summary>
    public Func<long> KeptBytes { get; init; } = static () => 0;

    /// <summary>True when the log takes half of the process's memory or file descriptors, which ends it as a full disk does.</summary>
    public Func<bool> IsTooLong { get; set; } = static () => false;

    /// <summary>The WAL of the history window stays too: the window has limits of its own.</summary>
    public WindowKeeper? Window { get; set; }

    /// <summary>Bytes of log that copies which are behind may hold, at most.</summary>
    public long Budget
    {
        get
        {
            var room = disk.Room;
            long budget = Math.Min(options.LogRetentionBytes, room.Total / VolumeParts / options.Shape.Groups);
            return room.State < DiskState.Tight ? budget : Math.Min(budget, options.LogFileBytes);
        }
    }

    /// <summary>About how many bytes of log all groups together can keep before the disk is critically low.</summary>
    public long MostForSlots => disk.Room is var room && room.Total == long.MaxValue
        ? long.MaxValue
        : (KeptBytes() * options.Shape.Groups) + Math.Max(0, room.Free - disk.Thresholds(room.Total).Tight);

    /// <summary>Bytes of log that a shard's third holder may hold, at most.</summary>
    private long OfHolders =>
        disk.Room is { State: < DiskState.Tight } room ? Math.Max(Budget, room.Total / VolumeParts / options.Shape.Groups) : Budget;

    /// <summary>So much log is not applied durably, at most, before the page store is flushed: until then it stays.</summary>
    public long FlushAfter => Math.Max(options.LogFileBytes, Math.Min(Budget, LargestUnflushed));

    /// <summary>Log files that are kept to be written again: a new one is written twice, first with zeros, and there may be no room for it.</summary>
    public int Spares => options.LogFilesGrowTo > 0 ? 0
        : disk.Room.State < DiskState.Tight ? (int)Math.Clamp(Budget / 4 / options.LogFileBytes, 2, 8)
        : disk.Room.State == DiskState.Tight ? 1 : 0;

    /// <summary>The retention of a segment.</summary>
    public static LogRetention Of(
        SegmentContext context, DiskSpace disk, SegmentLedger ledger, PeerSet peers, bool archives, Func<bool>? isBackedUp = null) =>
        new(context.Options, disk, () => Math.Min(peers.KnownScl(context.Group), archives ? ledger.Archive.Archived : ulong.MaxValue))
        {
            HoldersFlushed = () => new Holders(ledger.Members.Configuration, context.Options.Index, peers.LastReport).Flushed(ledger.Shards.Pages.Held),
            Unarchived = () => isBackedUp?.Invoke() == true ? ledger.Archive.Archived : ulong.MaxValue,

            // WAL after a gap is of no use before the next base backup, which begins the archive anew.
            ArchiveNeeds = () => archives && ledger.Archive.Archived is var end && (end == 0 || end >= ledger.Chain.LogStart)
                ? end
                : ulong.MaxValue,
            KeptBytes = () => ledger.Log.Finished().Sum(file => (long)file.Size),
            IsTooLong = () => ledger.Log.Finished().Count > Descriptors.Limit / 2 / context.Options.Shape.Groups
                || ledger.Chain.StartOfNewest(MostFrames / context.Options.Shape.Groups) > 0,
        };

    private static int MostFrames { get; } =
        (int)Math.Min(int.MaxValue / 2, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2 / BytesPerFrame);

    /// <summary>So much log is there that how far other copies are decides what goes.</summary>
    public static bool IsLong(VolumeOptions options, long bytes) => bytes > (UsualFiles + 2L) * options.LogFileBytes;

    /// <summary>Judges the oldest log that is kept.</summary>
    /// <param name="slots">Log after this LSN is needed by replication slots, or held by the writer.</param>
    /// <param name="parked">Of a parked copy, which keeps no log in reserve: its horizon, and the end of initdb's pages in its log.</param>
    /// <returns>From how many bytes of kept log on a file that ends at an LSN may go.</returns>
    public Func<ulong, long> Limits(ulong slots = ulong.MaxValue, (ulong Horizon, ulong ImportEnd)? parked = null)
    {
        long budget = Budget, usual = Math.Min((long)UsualFiles * options.LogFileBytes, budget);
        long ofHolders = OfHolders, ofNeeded = long.MaxValue;
        if (disk.Room.State >= DiskState.Tight || IsTooLong())
        {
            long bytes = KeptBytes();
            ofNeeded = Math.Max(budget, bytes - (bytes / GivenUpParts));
        }

        ulong needed = Math.Min(slots, ArchiveNeeds());
        ulong wanted = peersHave(), kept = Math.Min(Unarchived(), Math.Max(Window?.LogFrom ?? ulong.MaxValue, parked?.ImportEnd ?? 0));
        lock (_gate)
        {
            foreach (var (from, at) in _promises)
            {
                if (options.Time.GetElapsedTime(at) < PromiseTime)
                {
                    wanted = Math.Min(wanted, from);
                }
                else
                {
                    _promises.Remove(from);
                }
            }
        }

        // A third holder is waited for up to its share of the disk, and then becomes stale. The second is waited for, even on a full disk.
        return end => HoldersFlushed() switch
        {
            var (_, two) when end > Math.Min(two, kept) => long.MaxValue,
            _ when end > needed => ofNeeded,
            var (all, _) when end > all => ofHolders,
            _ when end > wanted => budget,
            _ => end <= parked?.Horizon || end <= parked?.ImportEnd ? 0 : usual,
        };
    }

    /// <summary>A copy takes pages as of an LSN: it will want the log from there on.</summary>
    public void Promise(ulong from)
    {
        lock (_gate)
        {
            _promises[from] = options.Time.GetTimestamp();
        }
    }
}
