using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Rollbacks;

/// <summary>Keeps a root's <see cref="DiskMemory"/> up to date during one run. Used under the ledger's lock.</summary>
internal sealed class DiskWitness
{
    /// <summary>The number of runs that the disk remembers. A sighting from before the oldest of them proves nothing.</summary>
    private const int RunsKept = 32;

    private static readonly TimeSpan StoreEvery = TimeSpan.FromMilliseconds(900);

    /// <summary>After so long, gossip has brought restored disks to the same WAL, and a quorum is enough again.</summary>
    private static readonly TimeSpan RestoreLasts = TimeSpan.FromMinutes(1);

    private readonly ulong _run;
    private readonly TimeProvider _time;
    private long? _takenAt;
    private long _restoreEndsAt = long.MinValue;
    private volatile bool _hasWritten;
    private List<Sighting> _seen;
    private List<Sighting> _storedSeen;

    public DiskWitness(DiskMemory stored, Random random, TimeProvider time)
    {
        _time = time;
        _run = (ulong)random.NextInt64(1, 1L << 53);
        _seen = _storedSeen = [.. stored.Seen.Select(s => s.ToMessage())];
        History = HistoryOf(stored);
    }

    /// <summary>This disk's version and runs, as they are stored.</summary>
    public DiskHistory History { get; private set; }

    /// <summary>The latest sightings of the other members' disks, stored or not.</summary>
    public IReadOnlyList<Sighting> Seen => _seen;

    /// <summary>True for a while after <see cref="NoteRestore"/>. Needs no lock.</summary>
    public bool IsJustRestored => _time.GetTimestamp() < Volatile.Read(ref _restoreEndsAt);

    private bool IsRunNew => History.Runs is not [.., var last] || last.Id != _run;

    /// <summary>Notes that the root or a branch has written something that no version covers yet. It needs no lock.</summary>
    public void NoteWrite() => _hasWritten = true;

    /// <summary>Notes that the disk is a member of a configuration that restores the volume.</summary>
    public void NoteRestore() =>
        Volatile.Write(ref _restoreEndsAt, _time.GetTimestamp() + (long)(RestoreLasts.TotalSeconds * _time.TimestampFrequency));

    /// <summary>Takes what has to be stored. A caller that fails to store it calls <see cref="NoteWrite"/>.</summary>
    /// <param name="atOnce">False: about once a second at most.</param>
    /// <returns>The argument for <see cref="Stamp"/>; null: nothing is due.</returns>
    public bool? TakeDue(bool atOnce)
    {
        bool hasWritten = _hasWritten;
        if ((!atOnce && _takenAt is { } at && _time.GetElapsedTime(at) < StoreEvery)
            || (!hasWritten && !IsRunNew && _seen.SequenceEqual(_storedSeen)))
        {
            return null;
        }

        _hasWritten = false;
        _takenAt = _time.GetTimestamp();
        return hasWritten;
    }

    /// <summary>Notes how far a peer's disk has come.</summary>
    /// <returns>True if the peer is in a run that this disk has not stored yet.</returns>
    public bool See(SegmentState peer, VolumeConfiguration configuration)
    {
        _seen = Sightings.After(_seen, [peer], configuration);
        return _seen.Find(s => s.IsOf(peer))?.Run != _storedSeen.Find(s => s.IsOf(peer))?.Run;
    }

    /// <summary>Returns the value for the next segment file, with the new version, this run and the latest sightings.</summary>
    /// <param name="memory">The previous file's value, or the caller's change of it.</param>
    /// <param name="isChange">False: only sightings are new. They make no version, or copies would keep each other writing.</param>
    public DiskMemory Stamp(DiskMemory memory, bool isChange)
    {
        ulong version = memory.Version + (isChange || IsRunNew ? 1UL : 0);
        return memory with
        {
            Version = version,
            Runs = IsRunNew ? [.. memory.Runs.TakeLast(RunsKept - 1), new StoredRun(_run, version)] : memory.Runs,
            Seen = [.. _seen.Select(StoredSighting.Of)],
        };
    }

    /// <summary>Notes that a result of <see cref="Stamp"/> is durable.</summary>
    public void Stored(DiskMemory memory) => (History, _storedSeen) = (HistoryOf(memory), [.. memory.Seen.Select(s => s.ToMessage())]);

    private static DiskHistory HistoryOf(DiskMemory memory) => new()
    {
        Version = memory.Version,
        Runs = { memory.Runs.Select(run => new DiskRun { Id = run.Id, FirstVersion = run.FirstVersion }) },
    };
}
