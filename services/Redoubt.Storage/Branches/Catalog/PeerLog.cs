using System.Runtime.CompilerServices;
using Grpc.Core;
using Redoubt.Archive;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Peers;
using Redoubt.Wal;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>Reads durable WAL from the log files of one copy.</summary>
internal static class PeerLog
{
    /// <summary>The frames of a group's chain between the ends of two entries, checked, without a gap.</summary>
    /// <remarks>The caller knows that the copy obeys an epoch in which that WAL is durable.</remarks>
    /// <exception cref="RpcException">The copy fails.</exception>
    /// <exception cref="LogFrameException">The copy lacks part of the WAL, or a frame is corrupt.</exception>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        Peer peer, SegmentId id, ulong from, ulong to, TimeSpan timeout, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (from >= to)
        {
            yield break;
        }

        var request = new FetchLogRequest { Segment = id, From = from, To = to };
        using var call = peer.Client.FetchLog(request, deadline: DateTime.UtcNow + timeout, cancellationToken: cancellation);
        await foreach (var chunk in call.ResponseStream.ReadAllAsync(cancellation).ConfigureAwait(false))
        {
            foreach (var frame in LogFrames.Split(chunk.Frame.Memory))
            {
                from = EndOf(frame.Span, from, peer);
                yield return frame;
                if (from >= to)
                {
                    yield break;
                }
            }
        }

        throw Lacks(peer, from);
    }

    private static ulong EndOf(ReadOnlySpan<byte> bytes, ulong from, Peer peer)
    {
        var frame = LogFrame.Checked(bytes);
        return frame.PrevEnd.Value == from ? frame.End.Value : throw Lacks(peer, from);
    }

    private static LogFrameException Lacks(Peer peer, ulong from) => new($"{peer.Name} lacks the WAL behind {new Lsn(from)}");
}
