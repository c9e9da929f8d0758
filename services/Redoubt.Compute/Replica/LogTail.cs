using Redoubt.Compute.Volume;
using Redoubt.Processes;
using Redoubt.Protocol.Recovery;
using Redoubt.Wal;

namespace Redoubt.Compute.Replica;

/// <summary>Follows the volume's durable log: the records of all groups, each once, in the order in which PostgreSQL wrote them. For one thread.</summary>
/// <remarks>A group is read only when all that came of it was taken. So what a slow reader, or one that waits for another group, is behind by stays in storage.</remarks>
/// <param name="volume">Knows the copies.</param>
/// <param name="from">The first record is the one that ends above it.</param>
/// <param name="logger">Told when a copy changes.</param>
internal sealed class LogTail(VolumeWatch volume, Lsn from, ILogger logger) : IDisposable
{
    private readonly GroupTail[] _groups = [.. Enumerable.Range(0, volume.Groups).Select(g => new GroupTail(volume, g, from, logger))];
    private readonly PollFd[] _polled = new PollFd[volume.Groups + 1];
    private bool _hasBegun;

    /// <summary>End of the last entry taken.</summary>
    public Lsn Position { get; private set; } = from;

    /// <summary>Waits for something to come, which need not be a whole entry.</summary>
    /// <param name="timeoutMs">How long; connecting to a copy comes on top.</param>
    /// <param name="alsoFor">A descriptor that ends the wait by being readable; -1: none.</param>
    /// <exception cref="OutdatedReplicaException">Storage does not keep the log from there on.</exception>
    public void Receive(int timeoutMs, int alsoFor = -1)
    {
        for (int g = 0; g < _groups.Length; g++)
        {
            bool isWanted = _groups[g].Entries.Count == 0;
            _polled[g] = new PollFd { Fd = isWanted ? _groups[g].Connect() : -1, Events = NativePoll.Readable };
            if (isWanted && _polled[g].Fd < 0)
            {
                timeoutMs = Math.Min(timeoutMs, GroupTail.PauseMs);
            }
        }

        _polled[^1] = new PollFd { Fd = alsoFor, Events = NativePoll.Readable };
        NativePoll.Wait(_polled, timeoutMs);
        for (int g = 0; g < _groups.Length; g++)
        {
            if (_polled[g].Returned != 0)
            {
                _groups[g].Receive();
            }
            else if (_polled[g].Fd >= 0)
            {
                _groups[g].NoteSilence();
            }
        }
    }

    /// <summary>The entry that continues the log, from whichever group has it; false: it has not come.</summary>
    public bool TryTake(out TailEntry entry)
    {
        for (int g = 0; g < _groups.Length; g++)
        {
            var entries = _groups[g].Entries;
            while (_hasBegun && entries.TryPeek(out var old) && old.End <= Position)
            {
                entries.Dequeue(); // taken, from this group or another
            }

            if (entries.TryPeek(out entry) && (_hasBegun ? entry.Follows(Position) : IsFirst(entry, g)))
            {
                (Position, _hasBegun) = (entry.End, true);
                return true;
            }
        }

        entry = default;
        return false;
    }

    public void Dispose() => Array.ForEach(_groups, static g => g.Dispose());

    /// <summary>It may have begun before the position. The volume's first record is in group 0, wherever it begins.</summary>
    private bool IsFirst(in TailEntry entry, int group) =>
        Position.Value < VdlRecovery.FirstRecord ? group == 0 : !entry.ContinuesRecord && entry.Start <= WalAddress.NextRecordStart(Position);
}
