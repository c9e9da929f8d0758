using Redoubt.Wal;

namespace Redoubt.Compute.Replica;

/// <summary>How far a replica's PostgreSQL has replayed the log, and how far that is behind. Thread-safe.</summary>
/// <param name="volume">Knows the VDL, and moves its read point after the replay.</param>
/// <param name="begin">Where the data directory begins.</param>
/// <param name="staysThere">It shows that moment and does not go on.</param>
public sealed class ReplicaProgress(VolumeWatch volume, Lsn begin, bool staysThere)
{
    private readonly Lock _gate = new();
    private readonly Queue<(Lsn End, DateTimeOffset At)> _commits = new();
    private readonly Lsn _begin = begin;
    private Lsn _replayed = begin;
    private Lsn _sent = begin;
    private TailEntry? _lastRecord;
    private double _lagMs;

    /// <summary>False when it shows the past.</summary>
    public bool Follows => !staysThere;

    /// <summary>Reads only the history that PostgreSQL has.</summary>
    internal VolumeWatch Volume => volume;

    /// <summary>PostgreSQL was sent a snapshot that it cannot begin with (<see cref="StandbySnapshot.IsOverflowed"/>).</summary>
    public bool LacksSubtransactions { get; set; }

    /// <summary>A promotion waits for the replay, so PostgreSQL's reports are read as they come.</summary>
    internal bool IsAwaited { get; set; }

    /// <summary>All records that end at or below it are replayed.</summary>
    public Lsn ReplayLsn
    {
        get
        {
            lock (_gate)
            {
                return _replayed;
            }
        }
    }

    /// <summary>The VDL, as far as it is known here.</summary>
    public ulong Vdl
    {
        get
        {
            lock (_gate)
            {
                return staysThere ? _begin.Value : Math.Max(volume.Vdl, _sent.Value);
            }
        }
    }

    /// <summary>Durable log that is not replayed, bytes.</summary>
    public ulong LagBytes
    {
        get
        {
            ulong vdl = Vdl, at = ReplayLsn.Value;
            return vdl > at ? vdl - at : 0;
        }
    }

    /// <summary>
    /// The age of the oldest commit that is not replayed, in milliseconds by the clocks of both machines; 0 when all WAL is replayed.
    /// WAL that has not arrived counts as old as the last commit was at its replay.
    /// </summary>
    public double LagMs
    {
        get
        {
            lock (_gate)
            {
                double lag = _commits.TryPeek(out var oldest) ? (DateTimeOffset.UtcNow - oldest.At).TotalMilliseconds : volume.IsIdle ? 0 : _lagMs;
                return Math.Round(Math.Max(lag, 0), 1);
            }
        }
    }

    /// <summary>True while PostgreSQL has log that it is not known to have replayed.</summary>
    public bool IsBehind
    {
        get
        {
            lock (_gate)
            {
                return _replayed < _sent;
            }
        }
    }

    /// <summary>True while nothing is left to replay, and the volume has had no writer for a while.</summary>
    public bool IsIdle => volume.IsIdle && !IsBehind;

    /// <summary>The last record of storage that went to PostgreSQL, or its last part. It is set first, and never goes back.</summary>
    internal TailEntry? LastRecord
    {
        get
        {
            lock (_gate)
            {
                return _lastRecord;
            }
        }

        set
        {
            lock (_gate)
            {
                _lastRecord = value is null || value.Value.End < _lastRecord?.End ? _lastRecord : value;
            }
        }
    }

    /// <inheritdoc cref="SkipMarks.TakeSkipped"/>
    public ulong TakeSkipped() => volume.Marks?.TakeSkipped() ?? 0;

    /// <summary>Log went to PostgreSQL.</summary>
    /// <param name="end">Up to there.</param>
    /// <param name="commits">Commits in it, with their times.</param>
    public void Sent(Lsn end, IEnumerable<(Lsn End, DateTimeOffset At)> commits)
    {
        lock (_gate)
        {
            _sent = end > _sent ? end : _sent;
            foreach (var commit in commits)
            {
                if (commit.End > _replayed)
                {
                    _commits.Enqueue(commit);
                }
            }
        }
    }

    /// <summary>PostgreSQL says what its queries need (<c>hot_standby_feedback</c>).</summary>
    /// <param name="xmin">The oldest transaction that matters to them; 0: none does.</param>
    /// <param name="catalogXmin">The same for catalogs.</param>
    /// <remarks>The past replays no VACUUM, so the primary need keep no rows for it.</remarks>
    public void Needs(ulong xmin, ulong catalogXmin) =>
        volume.Xmin = staysThere ? 0 : xmin == 0 || catalogXmin == 0 ? Math.Max(xmin, catalogXmin) : Math.Min(xmin, catalogXmin);

    /// <summary>PostgreSQL says how far it had replayed at a time.</summary>
    public void Replayed(Lsn lsn, DateTimeOffset at)
    {
        lock (_gate)
        {
            if (lsn <= _replayed)
            {
                return;
            }

            _replayed = lsn;
            while (_commits.TryPeek(out var commit) && commit.End <= lsn)
            {
                _lagMs = (at - commit.At).TotalMilliseconds;
                _commits.Dequeue();
            }

            // A commit that has waited for its quorum is old when it arrives, which says nothing about the WAL after it.
            if (lsn.Value >= Vdl)
            {
                _lagMs = 0;
            }
        }

        volume.Replayed(lsn.Value);
    }
}
