using Google.Protobuf;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Tests.Branches.Catalog;

namespace Redoubt.Storage.Tests;

/// <summary>A process that is older than <see cref="Releases.Oldest"/> is refused by name.</summary>
public sealed class OlderReleaseTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_older_compute_gets_no_epoch()
    {
        await using var volume = await TestVolume.StartAsync(1);
        var request = volume.EpochRequest(1);
        request.KnowsTerms = false;

        var refused = await Assert.ThrowsAsync<RpcException>(
            async () => await volume.Client(0).OpenEpochAsync(request, cancellationToken: Token));

        Assert.Equal((Refusal.OlderRelease, Releases.TooOld("the compute")), (refused.Refusal(), refused.Status.Detail));
        Assert.Equal(0UL, (await volume.StateAsync(0)).Epoch);
    }

    [Fact]
    public async Task An_older_compute_that_has_its_epoch_already_gets_no_log_stream()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = new TestWriter(volume, 1);
        await writer.GrantAsync(0);
        var hello = new StreamHello(LogStream.Magic, volume.Volume, 0, 1) { Vote = (await volume.StateAsync(0)).Vote };

        using var socket = RawStream.Connect(volume);
        socket.Send(hello.Encode());

        Assert.True(RawStream.IsClosed(socket));
    }

    [Fact]
    public async Task Older_copies_count_in_no_quorum()
    {
        await using var cluster = await CatalogVolume.StartAsync(3);
        var older = new Tampering(AsRelease030);

        var refused = await Assert.ThrowsAsync<SnapshotException>(
            () => cluster.Through(0, copy => copy > 0 ? older : null).Maker.CreateAsync(cluster.Request("dev"), Token));

        Assert.Contains("runs a release before 0.4.0", refused.Message, StringComparison.Ordinal);
        Assert.Empty(await cluster.ListAsync());
    }

    private static void AsRelease030(IMessage message)
    {
        (message as SegmentState)?.ClearCopy();
        (message as SyncPinsReply)?.ArchivedBranches = false;
    }
}
