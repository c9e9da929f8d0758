using System.Numerics;
using System.Runtime.CompilerServices;
using Redoubt.Archive;
using Redoubt.Compute.Replica;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Wal;

namespace Redoubt.Compute.Follow;

/// <summary>The log of a volume as its archive has it: the entries of all groups, each once, in the order in which PostgreSQL wrote them.</summary>
/// <param name="archive">Of the volume.</param>
/// <param name="end">What is known already.</param>
internal sealed class ArchivedLog(VolumeArchive archive, RecoveredEnd end)
{
    private readonly ulong[] _read = [.. end.GroupEnds];
    private readonly Queue<TailEntry>[] _waiting = [.. end.GroupEnds.Select(_ => new Queue<TailEntry>())];
    private Lsn _at = new(end.Vdl);

    /// <summary>What has come since the last call, a piece at a time; ends where the archive does.</summary>
    /// <exception cref="ArchiveException">Log is missing or damaged.</exception>
    /// <exception cref="DivergedException">No entry of the archive ends where this log does.</exception>
    /// <exception cref="LogFrameException">Log is damaged.</exception>
    public async IAsyncEnumerable<List<TailEntry>> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var ahead = ReadAhead.Default.SharedBy(_read.Length);
        IAsyncEnumerator<(LogObject Piece, ReadOnlyMemory<byte> Frames)>?[] pieces =
            [.. _read.Select((from, group) => LogReader.ReadAsync(archive, group, from, ulong.MaxValue, ahead, cancellationToken).GetAsyncEnumerator(cancellationToken))];
        try
        {
            // What is furthest behind holds up the others, and comes next: so little more than what is read ahead is in memory.
            while (Enumerable.Range(0, pieces.Length).Where(g => pieces[g] is not null).OrderBy(g => _read[g]).Select(g => (int?)g).FirstOrDefault() is { } group)
            {
                if (!await pieces[group]!.MoveNextAsync().ConfigureAwait(false))
                {
                    await pieces[group]!.DisposeAsync().ConfigureAwait(false);
                    pieces[group] = null;
                    continue;
                }

                Take(group, pieces[group]!.Current.Frames);
                var ready = new List<TailEntry>();
                while (Next() is { } entry)
                {
                    ready.Add(entry);
                    _at = entry.End;
                }

                if (ready.Count > 0)
                {
                    yield return ready;
                }
            }
        }
        finally
        {
            foreach (var rest in pieces.OfType<IAsyncDisposable>())
            {
                await rest.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private void Take(int group, ReadOnlyMemory<byte> frames)
    {
        foreach (var frame in LogFrames.Split(frames))
        {
            foreach (var entry in LogFrame.Checked(frame.Span).Entries)
            {
                if (entry.End.Value <= _read[group])
                {
                    continue;
                }

                if (entry.PrevEnd.Value != _read[group])
                {
                    throw entry.PrevEnd.Value < _read[group] ? new DivergedException(commits: null)
                        : new ArchiveException($"the archived WAL of group {group} continues after {entry.PrevEnd}, but this cluster's ends at {new Lsn(_read[group])}");
                }

                ulong groups = entry.GroupMask == 0 ? 1UL << group : entry.GroupMask;
                _waiting[group].Enqueue(new TailEntry(entry.Kind, entry.PrevEnd, entry.Start, entry.End, groups, entry.Body.ToArray()));
                _read[group] = entry.End.Value;
            }
        }
    }

    /// <summary>The entry that continues the log, if all its groups have it: nothing of it is taken otherwise.</summary>
    private TailEntry? Next()
    {
        foreach (var queue in _waiting)
        {
            if (queue.TryPeek(out var next) && next.Follows(_at))
            {
                for (ulong rest = next.GroupMask; rest != 0; rest &= rest - 1)
                {
                    if (!_waiting[BitOperations.TrailingZeroCount(rest)].TryPeek(out var same) || same.End != next.End)
                    {
                        return null;
                    }
                }

                for (ulong rest = next.GroupMask; rest != 0; rest &= rest - 1)
                {
                    _waiting[BitOperations.TrailingZeroCount(rest)].Dequeue();
                }

                return next;
            }
        }

        return null;
    }
}
