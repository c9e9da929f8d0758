namespace Redoubt.Simulation;

/// <summary>What many schedules did.</summary>
public sealed class CampaignResult
{
    private readonly List<(int Seed, string Violation)> _failures = [];

    private readonly long[] _reached = new long[Enum.GetValues<Goal>().Length];

    /// <summary>A campaign of at least so many schedules must reach every coverage goal.</summary>
    public const int CoverageFrom = 500;

    /// <summary>The same for <see cref="Profile.Shards"/>.</summary>
    public const int ShardCoverageFrom = 30;

    /// <summary>The same for <see cref="Profile.Branches"/> and its goals.</summary>
    public const int BranchCoverageFrom = 40;

    /// <summary>The same for <see cref="Profile.Archives"/>.</summary>
    public const int ArchiveCoverageFrom = 12;

    /// <summary>The same for <see cref="Profile.Restores"/>.</summary>
    public const int RestoreCoverageFrom = 100;

    /// <summary>The same for <see cref="Profile.Pools"/>.</summary>
    public const int PoolCoverageFrom = 40;

    /// <summary>How often each coverage goal was reached.</summary>
    public IEnumerable<(Goal Goal, long Times)> Coverage => Enum.GetValues<Goal>().Select(goal => (goal, _reached[(int)goal]));

    /// <summary>Goals that fail the campaign. A light schedule is shorter than a lease.</summary>
    public IEnumerable<Goal> Missed(Profile profile) =>
        Coverage.Where(c => c.Times == 0).Select(c => c.Goal).Where(goal => goal switch
        {
            >= Goal.CopyReturned => profile == Profile.Pools && Schedules >= PoolCoverageFrom,
            >= Goal.PackDeleted => profile == Profile.Archives && Schedules >= ArchiveCoverageFrom,
            >= Goal.FetchedForRoot => profile == Profile.Restores && Schedules >= RestoreCoverageFrom,
            >= Goal.ShardDropped => profile == Profile.Shards && Schedules >= ShardCoverageFrom,
            >= Goal.BranchOfBranch => profile == Profile.Branches && Schedules >= BranchCoverageFrom,
            _ => Schedules >= CoverageFrom && (profile == Profile.Full || (profile == Profile.Light && goal != Goal.LeaseLost)),
        });

    public int Schedules { get; private set; }

    public long Acknowledged { get; private set; }

    public long Opened { get; private set; }

    public long Reads { get; private set; }

    public long Believed { get; private set; }

    public long LeasesLost { get; private set; }

    public long Snapshots { get; private set; }

    public long SnapshotReads { get; private set; }

    public long Archived { get; private set; }

    public long Restored { get; private set; }

    public long ArchiveGaps { get; private set; }

    public long Replaced { get; private set; }

    public long Branches { get; private set; }

    public long BranchRecords { get; private set; }

    public long BranchReads { get; private set; }

    public long Events { get; private set; }

    public long Faults { get; private set; }

    public double SimulatedSeconds { get; private set; }

    /// <summary>Schedules that broke a promise.</summary>
    public IReadOnlyList<(int Seed, string Violation)> Failures => _failures;

    internal void Count(int seed, List<Schedule> volumes, string? violation)
    {
        Schedules++;
        Events += volumes[0].Events;
        SimulatedSeconds += volumes[0].Now.TotalSeconds;
        volumes.ForEach(Add);
        if (violation is not null)
        {
            _failures.Add((seed, violation));
        }
    }

    private void Add(Schedule schedule)
    {
        foreach (var goal in Enum.GetValues<Goal>())
        {
            _reached[(int)goal] += schedule.Reached(goal);
        }

        Acknowledged += schedule.Acknowledged;
        Opened += schedule.Opened;
        Reads += schedule.Reads;
        Believed += schedule.Believed;
        LeasesLost += schedule.LeasesLost;
        Snapshots += schedule.SnapshotsMade;
        SnapshotReads += schedule.SnapshotReads;
        Archived += schedule.Archived;
        Restored += schedule.Restored;
        ArchiveGaps += schedule.ArchiveGaps;
        Replaced += schedule.Replaced;
        Branches += schedule.Tree?.Made ?? 0;
        BranchRecords += schedule.Tree?.Acknowledged ?? 0;
        BranchReads += schedule.Tree?.Reads ?? 0;
        Faults += schedule.FaultCount;
    }
}
