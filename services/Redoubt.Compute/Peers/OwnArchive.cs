using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Control.Peers;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Peers;

/// <summary>The state of the cluster's own archive, as reported by the storage copies that write it.</summary>
/// <param name="HasNote">Whether the note that was passed to <see cref="AskAsync"/> is stored.</param>
/// <param name="Problem">Why the archive is stalled or cannot be restored; null if it works.</param>
/// <param name="At">The LSN up to which the archive has all groups.</param>
/// <param name="LagMs">The age of the oldest WAL that the archive lacks.</param>
/// <param name="LogStart">The LSN from which those copies have the WAL.</param>
internal sealed record OwnArchive(bool HasNote, string? Problem, ulong At, long LagMs, ulong LogStart)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Asks each group's copies for the archive's state. A note, if one is given, is stored by group 0's archive writer.</summary>
    public static async Task<OwnArchive> AskAsync(VolumeWriter writer, PeerNote? note, CancellationToken stop)
    {
        var json = ByteString.CopyFrom(note is null ? [] : JsonSerializer.SerializeToUtf8Bytes(note, PeerJson.Default.PeerNote));
        var groups = await Task.WhenAll(writer.Streams.Select((copies, group) => AskGroupAsync(
            copies.OrderBy(copy => !copy.IsConnected).Select(copy => copy.Segment), writer.Volume.Epoch,
            group == 0 ? json : ByteString.Empty, stop))).ConfigureAwait(false);
        return new OwnArchive(
            note is not null && groups[0].IsWriter, groups.Select(group => group.Problem).FirstOrDefault(problem => problem.Length > 0),
            groups.Min(group => group.ArchivedAt), groups.Max(group => group.LagMs), groups.Max(group => group.LogStart));
    }

    private static async Task<PutPeerNoteReply> AskGroupAsync(
        IEnumerable<GrpcSegment> copies, ulong epoch, ByteString note, CancellationToken stop)
    {
        var stalled = new PutPeerNoteReply { Problem = "no storage copy that answers writes it" };
        foreach (var copy in copies)
        {
            try
            {
                var request = new PutPeerNoteRequest { Segment = copy.Id, Epoch = epoch, Note = note };
                var reply = await copy.Process.Client.PutPeerNoteAsync(request, null, DateTime.UtcNow + CallTimeout, stop)
                    .ConfigureAwait(false);
                if (reply.IsWriter)
                {
                    return reply;
                }

                stalled.Problem = reply.Problem.Length > 0 ? reply.Problem : stalled.Problem;
                stalled.LagMs = Math.Max(stalled.LagMs, reply.LagMs);
            }
            catch (Exception e) when (e is RpcException or ObjectDisposedException)
            {
                stop.ThrowIfCancellationRequested();
            }
        }

        return stalled;
    }
}
