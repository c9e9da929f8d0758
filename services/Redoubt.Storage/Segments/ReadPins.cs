using Redoubt.Storage.Disks;

namespace Redoubt.Storage.Segments;

/// <summary>Read points in progress, and the collecting horizon that writers named: what of it may be promised. Not thread-safe.</summary>
internal sealed class ReadPins(TimeProvider time)
{
    private const ulong StepBytes = 16 << 20;
    private const int MostLater = 64;
    private static readonly TimeSpan StepTime = TimeSpan.FromSeconds(30);

    /// <summary>A replica that has not been heard of for so long starts anew when it comes back.</summary>
    public static readonly TimeSpan ReplicaPatience = TimeSpan.FromSeconds(60);

    private readonly List<ulong> _pins = [];
    private readonly List<ulong> _retained = [];
    private readonly Dictionary<string, (ulong ReadPoint, ulong Xmin, long At)> _replicas = [];
    private readonly List<(ulong Horizon, long At, TimeSpan After)> _later = [];
    private ulong _heard;
    private long? _lastStep;

    /// <summary>A writer says that nobody reads below.</summary>
    public void Hear(ulong horizon) => _heard = Math.Max(_heard, horizon);

    /// <summary>Where the horizon would be without reads, replicas and a history window.</summary>
    public ulong Heard => _heard;

    /// <summary>A writer that has stopped says that nobody reads below once some time has passed.</summary>
    public void HearLater(ulong horizon, TimeSpan after)
    {
        if (_later.Count == MostLater)
        {
            _later.RemoveAt(MostLater - 1);
        }

        _later.Add((horizon, time.GetTimestamp(), after));
    }

    /// <summary>Holds the horizon at or below a read point.</summary>
    public void Add(ulong readPoint) => _pins.Add(readPoint);

    /// <summary>Holds the horizon at or below the read point of a replica, until it says another one or has said none for <see cref="ReplicaPatience"/>.</summary>
    /// <param name="replica">Its name.</param>
    /// <param name="readPoint">See above.</param>
    /// <param name="xmin">The oldest transaction that matters to its queries; 0: none does.</param>
    public void Hold(string replica, ulong readPoint, ulong xmin = 0) => _replicas[replica] = (readPoint, xmin, time.GetTimestamp());

    /// <summary>The oldest transaction that matters to the queries of replicas; 0: none does.</summary>
    public ulong ReplicasXmin => _replicas.Values.Where(r => r.Xmin != 0 && time.GetElapsedTime(r.At) <= ReplicaPatience).Select(r => r.Xmin).DefaultIfEmpty().Min();

    /// <summary>A read at a snapshot's LSN: its versions stay whether the horizon passes it or not, so it holds nothing back.</summary>
    public void AddRetained(ulong at) => _retained.Add(at);

    /// <summary>Ends one <see cref="AddRetained"/>.</summary>
    public void RemoveRetained(ulong at) => _retained.Remove(at);

    /// <summary>Read points of reads in progress.</summary>
    public IEnumerable<ulong> InProgress => _pins.Concat(_retained);

    /// <summary>Ends one <see cref="Add"/>.</summary>
    public void Remove(ulong readPoint) => _pins.Remove(readPoint);

    /// <summary>True when the horizon should move on now: in steps, as persisting is an fsync, and collecting a little later costs nothing.</summary>
    /// <param name="persisted">Where it is.</param>
    /// <param name="room">While it is running out, the horizon moves in small steps; once it is tight, no replica holds it: one whose replay stands still may not fill the volume, and starts anew.</param>
    /// <param name="horizon">Where it moves.</param>
    /// <param name="windowStart">It stays at or below the start of the history window.</param>
    public bool IsDue(ulong persisted, DiskState room, out ulong horizon, ulong windowStart = ulong.MaxValue)
    {
        while (_later is [var first, ..] && time.GetElapsedTime(first.At) >= first.After)
        {
            Hear(first.Horizon);
            _later.RemoveAt(0);
        }

        // A read in progress keeps what it reads. One below the horizon is of a snapshot, whose versions stay anyway.
        horizon = Math.Min(_heard, windowStart);
        foreach (ulong pin in _pins)
        {
            horizon = pin >= persisted ? Math.Min(horizon, pin) : horizon;
        }

        foreach (var (replica, (readPoint, _, at)) in _replicas)
        {
            if (time.GetElapsedTime(at) > ReplicaPatience)
            {
                _replicas.Remove(replica);
            }
            else if (readPoint >= persisted && room < DiskState.Tight)
            {
                horizon = Math.Min(horizon, readPoint);
            }
        }

        return horizon > persisted && (room >= DiskState.Low || horizon - persisted > StepBytes || _lastStep is not { } last || time.GetElapsedTime(last) > StepTime);
    }

    /// <summary>The horizon has moved.</summary>
    public void Moved() => _lastStep = time.GetTimestamp();
}
