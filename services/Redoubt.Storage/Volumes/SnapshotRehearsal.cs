using Grpc.Core;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Volumes;

/// <summary>Runs the code of a snapshot once without taking one, so that the first real snapshot is as fast as later ones.</summary>
internal static class SnapshotRehearsal
{
    private static readonly TimeSpan RetryWhileIdle = TimeSpan.FromHours(1);

    public static async Task RunAsync(VolumeHost root, Peer self, CancellationToken cancellation)
    {
        // The pause grows with the copy's index, so that copies that start together rehearse one after the other.
        var pause = root.Options.Node.RehearseAfter * (1 + (self.Index / (double)root.Options.Shape.Copies));
        for (bool isDone = false; !isDone;)
        {
            await root.Budget.PauseAsync(pause, RetryWhileIdle, cancellation).ConfigureAwait(false);
            try
            {
                root.Segments[0].RehearsePin();
                await root.Snapshots.RehearseAsync(cancellation).ConfigureAwait(false);
                isDone = true;

                // These calls warm up the gRPC path too. A request without a name creates no snapshot.
                await self.Snapshots.ListAsync(new ListSnapshotsRequest { Volume = root.Id }, cancellationToken: cancellation)
                    .ConfigureAwait(false);
                await self.Snapshots.CreateAsync(new CreateSnapshotRequest { Volume = root.Id }, cancellationToken: cancellation)
                    .ConfigureAwait(false);
            }
            catch (Exception e)
                when (e is SnapshotException or SegmentNotReadyException or EpochRefusedException or HorizonException or RpcException)
            {
                // The volume is not in use yet, or this copy is incomplete.
            }
        }
    }
}
