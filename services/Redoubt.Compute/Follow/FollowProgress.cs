using Redoubt.Wal;

namespace Redoubt.Compute.Follow;

/// <summary>How far a volume is behind the archive that it follows. Written by the follower, read by anyone.</summary>
/// <param name="place">The archive, for people.</param>
public sealed class FollowProgress(string place)
{
    private long _completeAt = Environment.TickCount64;
    private volatile string? _problem;
    private volatile string? _superseded;
    private volatile bool _hasLooked;
    private ulong _lastCommit;

    /// <summary>The archive.</summary>
    public string Place { get; internal set; } = place;

    /// <summary>Null unless the volume has WAL that its peer's history lacks.</summary>
    internal DivergedException? Divergence { get; set; }

    /// <summary>The time of the newest commit that is here, in UTC ticks; 0: none has come.</summary>
    internal long CommitTicks { get; set; }

    /// <summary>All that was in the archive so long ago is here, ms.</summary>
    public long LagMs => Math.Max(0, Environment.TickCount64 - Volatile.Read(ref _completeAt));

    /// <summary>Why it does not get on; null: it does.</summary>
    public string? Problem => _superseded ?? _problem;

    /// <summary>Says that an in-place restore has replaced the volume that is followed; null: none has.</summary>
    public string? Superseded
    {
        get => _superseded;
        set => _superseded = value;
    }

    /// <summary>No commit that has come ends later. Any long record counts as one.</summary>
    public Lsn LastCommit
    {
        get => new(Volatile.Read(ref _lastCommit));
        set => Volatile.Write(ref _lastCommit, value.Value);
    }

    /// <summary>It has come to the archive's end once, or has failed to: nothing more is about to arrive.</summary>
    public bool HasLooked => _hasLooked;

    /// <summary>All that was in the archive at a moment (<see cref="Environment.TickCount64"/>) is here.</summary>
    public void Complete(long at)
    {
        if (_superseded is null)
        {
            Volatile.Write(ref _completeAt, at);
        }

        (_problem, _hasLooked) = (null, true);
    }

    /// <summary>It gets on again.</summary>
    public void Begin() => _problem = null;

    /// <summary>It does not get on.</summary>
    /// <returns>True when that is news.</returns>
    public bool Fail(string problem)
    {
        bool isNews = _problem != problem;
        (_problem, _hasLooked) = (problem, true);
        return isNews;
    }
}
