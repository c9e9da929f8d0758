using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Compute.Volume;
using Redoubt.Compute.Warming;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Warming;

/// <summary>The list in real storage processes.</summary>
[Full]
public sealed class WorkingSetStoreTests
{
    private const ulong SystemIdentifier = 42;

    [Fact]
    public async Task The_newest_sound_list_outlives_lost_and_damaged_copies_and_a_fenced_writer()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(3));
        using StorageProcess a = volume.Connect(0), b = volume.Connect(1), c = volume.Connect(2);
        string id = "";
        for (int copy = 0; copy < 3; copy++)
        {
            id = (await volume.WhenStorageAsync(copy, 0, "its membership", s => s.Joined)).Segment.Volume;
        }

        WorkingSetStore Store(ulong epoch, params StorageProcess[] processes) =>
            new(processes, id, SystemIdentifier, epoch, NullLogger.Instance);
        async Task<int> LoadAsync(params StorageProcess[] processes) =>
            (await Store(9, processes).LoadAsync(ofReplicas: false, cancellation)).Pages;

        Assert.Equal(0, await LoadAsync(a, b, c));
        Assert.True(await Store(1, a).SaveAsync(List(1), cancellation));
        foreach (var process in (StorageProcess[])[b, c])
        {
            await OpenEpochAsync(volume, process, 2, cancellation);
            Assert.True(await Store(2, process).SaveAsync(List(2), cancellation));
        }

        // The fenced writer still reaches the copy that has not heard of its successor, and saves later than that.
        Assert.False(await Store(1, b, c).SaveAsync(List(3), cancellation));
        Assert.True(await Store(1, a).SaveAsync(List(3), cancellation));
        Assert.True(await Store(0, b).SaveAsync(List(4), cancellation)); // a replica
        Assert.Equal(2, await LoadAsync(a, b));
        Assert.Equal(4, (await Store(0, a, b).LoadAsync(ofReplicas: true, cancellation)).Pages);

        // The longest encoding there is.
        var longest = new WorkingSet([.. Enumerable.Range(0, WorkingSet.MaxExtents).Select(file =>
            new HotExtent(new ExtentKey(new RelFileLocator(1663, 5, (uint)file), ExtentKey.Last), 1, 16))]);
        Assert.True(await Store(0, c).SaveAsync(longest, cancellation));
        Assert.Equal(longest.Extents, (await Store(0, c).LoadAsync(ofReplicas: true, cancellation)).Extents);

        var empty = new PutWorkingSetRequest { Volume = id, List = new StoredWorkingSet { Epoch = 2 } };
        var tooLong = new PutWorkingSetRequest(empty) { List = { Contents = ByteString.CopyFrom(new byte[1_750 << 10]) } };
        foreach (var bad in (PutWorkingSetRequest[])[empty, tooLong, new() { Volume = id }])
        {
            var refused = await Assert.ThrowsAsync<RpcException>(async () => await b.Client.PutWorkingSetAsync(bad));
            Assert.Equal(StatusCode.InvalidArgument, refused.StatusCode);
        }

        string file = Path.Combine(volume.StorageFolder(1), "working-set.primary");
        byte[] bytes = await File.ReadAllBytesAsync(file, cancellation);
        bytes[^9] ^= 1;
        await File.WriteAllBytesAsync(file, bytes, cancellation);
        Assert.Equal(0, await LoadAsync(b));
        await File.WriteAllBytesAsync(file, bytes[..^9], cancellation);
        Assert.Equal(0, await LoadAsync(b));
        await volume.StopStorageAsync(0, cleanly: false);
        Assert.Equal(2, await LoadAsync(a, b, c));

        // A copy that was away gets the list when it is back.
        var store = Store(2, a, b, c);
        Assert.True(await store.SaveAsync(List(5), cancellation));
        volume.StartStorage(0);
        await Wait.UntilAsync(
            "the list to be sent again",
            () =>
            {
                store.Resend();
                byte[] kept = File.ReadAllBytes(Path.Combine(volume.StorageFolder(0), "working-set.primary"));
                return WorkingSet.Decode(StoredWorkingSet.Parser.ParseFrom(kept).Contents.Span, SystemIdentifier).Pages == 5;
            });
    }

    private static async Task OpenEpochAsync(RealVolume volume, StorageProcess process, ulong epoch, CancellationToken cancellation)
    {
        var segment = volume.Segment(process, 0);
        var state = await segment.GetStateAsync(cancellation);
        await segment.OpenEpochAsync(epoch, state.Configuration.Generation, cancellation);
    }

    private static WorkingSet List(int pages) =>
        new([new HotExtent(new ExtentKey(new RelFileLocator(1663, 5, 16384), 0), (1UL << pages) - 1, 16)]);
}
