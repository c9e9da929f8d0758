using System.Runtime.CompilerServices;
using Grpc.Core;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>Reads a volume's past durable WAL from the log files of its copies and from its archive.</summary>
/// <param name="archive">The volume's own archive; null: it has none.</param>
internal sealed class ParentLog(CopyPoll poll, VolumeArchive? archive, TimeProvider time)
{
    /// <summary>Copies that have just started need some turns of their archivers for the proof.</summary>
    private static readonly TimeSpan ProofTimeout = TimeSpan.FromSeconds(8), ProofPoll = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LogTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Frames with all entries of a group that end in a range. They may overlap, and reach beyond it at both ends.</summary>
    /// <param name="after">A position in the group.</param>
    /// <param name="upTo">A volume LSN that is durable.</param>
    /// <exception cref="WalGoneException">Part of the WAL is unavailable.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        int group, ulong after, ulong upTo, [EnumeratorCancellation] CancellationToken cancellation)
    {
        string problem = $"no copy keeps the WAL behind {new Lsn(after)}";
        var states = await poll.StatesAsync(QuorumKind.Read, cancellation).ConfigureAwait(false);

        // A copy that has not heard that the WAL is durable may hold entries there that a recovery has cut off.
        var copies = states.Values
            .Where(v => v.Group == group && v.Value.Vdl >= upTo && v.Value.Scl >= Math.Min(v.Value.GroupVdl, upTo))
            .Select(v => (Peer: poll.Copies.Single(p => p.Index == v.Copy), State: v.Value))
            .ToArray();

        // The archive has the older WAL, and may lack the newest. Each source goes on where the one before has ended.
        IEnumerable<IAsyncEnumerable<ReadOnlyMemory<byte>>> Kept() =>
            copies.Where(c => c.State.LogStart <= after).Select(c => FromCopyAsync(c.Peer, c.State, after, upTo, cancellation));
        var archived = new[] { archive }.OfType<VolumeArchive>().Select(a => FromArchiveAsync(a, group, after, upTo, cancellation));
        foreach (var source in Kept().Concat(archived).Concat(archive is null ? [] : Kept()))
        {
            await using var frames = source.GetAsyncEnumerator(cancellation);
            while (true)
            {
                try
                {
                    if (!await frames.MoveNextAsync().ConfigureAwait(false))
                    {
                        yield break;
                    }

                    after = Math.Max(after, LogFrame.Checked(frames.Current.Span).End.Value);
                }
                catch (Exception e) when (e is RpcException or LogFrameException or ArchiveException or ObjectStoreException)
                {
                    cancellation.ThrowIfCancellationRequested();
                    problem = e is RpcException rpc ? rpc.Reason() : e.Message;
                    break;
                }

                yield return frames.Current;
            }
        }

        throw new WalGoneException(problem);
    }

    /// <summary>The end of the last whole record of a group in a range; 0: none ends in it.</summary>
    /// <exception cref="WalGoneException">Part of the WAL is unavailable.</exception>
    public async Task<ulong> LastRecordEndAsync(int group, ulong after, ulong upTo, CancellationToken cancellation)
    {
        ulong last = 0;
        await foreach (var frame in ReadAsync(group, after, upTo, cancellation).ConfigureAwait(false))
        {
            last = Math.Max(last, LastRecordEnd(frame.Span, upTo));
        }

        return last > after ? last : 0;
    }

    /// <summary>
    /// Returns when a copy has proved that a group's archived WAL is of this history (<see cref="Archiving.ArchiveOwnership"/>). After the
    /// disks were rolled back, the archive has other records at the same LSNs.
    /// </summary>
    /// <exception cref="ArchiveException">No copy has proved it within the timeout.</exception>
    public async Task RequireOwnArchiveAsync(int group, CancellationToken cancellation)
    {
        for (long begun = time.GetTimestamp(); time.GetElapsedTime(begun) < ProofTimeout;)
        {
            var states = await poll.StatesAsync(QuorumKind.Read, cancellation).ConfigureAwait(false);
            if (states.Values.Any(v => v.Group == group && v.Value.Archived > 0))
            {
                return;
            }

            await Pause.ForAsync(ProofPoll, time, cancellation).ConfigureAwait(false);
        }

        throw new ArchiveException("storage has not verified that the archive has this volume's WAL; the cluster's status says why");
    }

    private static ulong LastRecordEnd(ReadOnlySpan<byte> frame, ulong upTo)
    {
        ulong last = 0;
        foreach (var entry in LogFrame.Parse(frame).Entries)
        {
            // Import entries are skipped, so a point inside the import of a major upgrade falls back to before that import.
            last = entry.End.Value <= upTo && entry.Kind.EndsRecord() && entry.Kind != LogEntryKind.Import ? entry.End.Value : last;
        }

        return last;
    }

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> FromCopyAsync(
        Peer peer, SegmentState state, ulong after, ulong upTo, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var from = await SnapshotMaker.LocateAsync(peer, state.Segment, state.Epoch, after, false, cancellation).ConfigureAwait(false);
        var to = await SnapshotMaker.LocateAsync(peer, state.Segment, state.Epoch, upTo, false, cancellation).ConfigureAwait(false);
        var frames = PeerLog.ReadAsync(peer, state.Segment, from.GroupEnd, to.GroupEnd, LogTimeout, cancellation);
        await foreach (var frame in frames.ConfigureAwait(false))
        {
            yield return frame;
        }
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> FromArchiveAsync(
        VolumeArchive source, int group, ulong after, ulong upTo, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await RequireOwnArchiveAsync(group, cancellation).ConfigureAwait(false);
        var trust = new ArchiveTrust(source, new ArchiveAudit(source));
        if (!await trust.IsOneHistoryFromAsync(group, after, cancellation).ConfigureAwait(false))
        {
            throw new ArchiveException($"the archived WAL after {new Lsn(after)} has a gap, and may be of another history before it");
        }

        bool isWhole = false;
        var pieces = LogReader.ReadAsync(source, group, after, upTo, ReadAhead.Default, cancellation);
        await foreach (var (piece, frames) in pieces.ConfigureAwait(false))
        {
            isWhole = piece.At >= upTo;
            foreach (var frame in LogFrames.Split(frames))
            {
                yield return frame;
            }
        }

        if (!isWhole)
        {
            throw new ArchiveException($"the archived WAL of group {group} ends before {new Lsn(upTo)}");
        }
    }
}
