using System.Runtime.CompilerServices;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Peers;

namespace Redoubt.Storage.Snapshots;

/// <summary>
/// Finds a record end at or above all acknowledged WAL, in a volume of several groups whose writer no longer reports the VDL. It walks the
/// groups' logs as a recovery does, but opens no epoch and truncates nothing.
/// </summary>
internal sealed class AcknowledgedEnd(string volume, VolumeShape shape, IReadOnlyList<Peer> copies)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);

    /// <returns>Null if a copy fails or its log has changed since the look. The end is valid only in the look's epoch.</returns>
    public async Task<RecoveredEnd?> FindAsync(VolumeLook look, CancellationToken cancellation)
    {
        ulong known = look.KnownVdl;
        GroupWalk[] walks =
        [
            .. from g in Enumerable.Range(0, shape.Groups)
               let bound = look.Bound(g)
               let peer = copies.Single(p => p.Index == bound.Copy)
               let end = bound.State.RecordEnd
               select new GroupWalk(peer.Name, known, end, PositionsAsync(peer, g, look.Epoch, known, end, cancellation)),
        ];
        try
        {
            return await VdlRecovery.WalkAsync(known, walks).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RpcException or SegmentUnavailableException or InvalidDataException or LogFrameException)
        {
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
        finally
        {
            await Task.WhenAll(walks.Select(w => w.DisposeAsync().AsTask())).ConfigureAwait(false);
        }
    }

    private async IAsyncEnumerable<LogPosition> PositionsAsync(
        Peer peer, int group, ulong epoch, ulong from, ulong to, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var id = new SegmentId { Volume = volume, Group = (uint)group };
        var request = new FetchLogRequest { Segment = id, Epoch = epoch, From = from, To = to, Positions = true };
        using var call = peer.Client.FetchLog(request, deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellation);
        await foreach (var chunk in call.ResponseStream.ReadAllAsync(cancellation).ConfigureAwait(false))
        {
            if (chunk.Epoch != epoch)
            {
                throw new SegmentUnavailableException(peer.Name, $"it is at epoch {chunk.Epoch} now");
            }

            foreach (var position in LogPosition.Read(chunk.Frame.Span))
            {
                yield return position;
            }
        }
    }
}
