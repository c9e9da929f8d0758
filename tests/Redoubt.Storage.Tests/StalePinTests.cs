using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Tests.Branches.Catalog;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>Pins that reach a copy which still obeys an earlier epoch, as that of the rehearsal after a process's start does.</summary>
public sealed class StalePinTests
{
    private static readonly TimeSpan Never = TimeSpan.FromDays(1);
    private static readonly PageKey Key = new(new RelFileLocator(1663, 5, 16384), Fork.Main, 0);

    public enum Asker { Rehearsal, OlderRelease, SnapshotOfSnapshot }

    [Theory]
    [InlineData(Asker.Rehearsal)]
    [InlineData(Asker.OlderRelease)]
    [InlineData(Asker.SnapshotOfSnapshot)]
    public async Task A_copy_that_has_missed_a_recovery_does_not_take_its_void_WAL_for_durable(Asker asker)
    {
        await using var volume = await TestVolume.StartAsync(3, change: o => o with { GossipEvery = Never, RehearseAfter = Never });
        await using TestWriter first = new(volume, 1), second = new(volume, 2);
        await first.OpenAsync([0, 1, 2]);
        await AppendAsync(first, [0, 1, 2], fill: 1);
        ulong end = first.End;
        await AppendAsync(first, [2], fill: 2);
        Truncation[] history = [new() { Epoch = 1 }];
        await second.OpenAsync([0, 1], end, end, history);
        await AppendAsync(second, [0, 1], fill: 3);
        await second.TellDurableAsync(0, second.End);
        await second.TellDurableAsync(1, second.End);

        switch (asker)
        {
            case Asker.Rehearsal:
                await volume.Server(0).Host.Snapshots.RehearseAsync(default);
                break;
            case Asker.OlderRelease:
                var pin = new Pin { At = second.End, GroupEnd = second.End };
                var request = new PutPinRequest { Segment = volume.Id(), Epoch = 1, Pin = pin };
                await Assert.ThrowsAsync<RpcException>(() => volume.Snapshots(2).PutPinAsync(request).ResponseAsync);
                break;
            default:
                await LoseTheOthersHalfwayAsync(volume);
                break;
        }

        Assert.InRange((await volume.StateAsync(2)).Vdl, 0UL, end);
        await volume.Client(2).OpenEpochAsync(volume.EpochRequest(2));
        await second.TruncateAsync(2, end, end, history);
        await second.ConnectAsync(2);
        await volume.Client(2).CatchUpAsync(new CatchUpRequest { Segment = volume.Id(), Epoch = 2, Target = second.End });
        Assert.Equal(3, (await PageTests.ReadAsync(volume, 2, second, second.End, Key))![100]);
        Assert.Null(volume.Server(2).Host.Segments[0].Core.Ledger.FindPin(""));
    }

    [Fact]
    public async Task The_pin_that_an_older_release_has_left_is_deleted_on_all_copies()
    {
        await using var volume = await TestVolume.StartAsync(3, change: o => o with { RehearseAfter = Never });
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0, 1, 2]);
        await AppendAsync(writer, [0, 1, 2], fill: 1);

        var left = new SnapshotPin { Id = "", Name = "", At = writer.End, GroupEnd = writer.End, CreatedUnixMs = 0 };
        var ledgers = Enumerable.Range(0, 3).Select(i => volume.Server(i).Host.Segments[0].Core.Ledger).ToList();
        ledgers[2].Pins.Put(1, left);

        await Wait.UntilAsync("its deletion", () =>
        {
            ledgers[2].PinsWanted.Set();
            return ledgers.TrueForAll(ledger => ledger.FindPin("")?.IsInForce() == false);
        });
    }

    /// <summary>Asks for a snapshot of a snapshot. Once the first is found, only copy 2 answers.</summary>
    private static async Task LoseTheOthersHalfwayAsync(TestVolume volume)
    {
        await volume.Server(0).Host.Snapshots.CreateAsync("first", "", "", default);
        using GrpcChannel zero = volume.Channel(0, null), one = volume.Channel(1, null), two = volume.Channel(2, null);
        bool isFound = false;
        var lossy = Tampering.Losing(message =>
        {
            isFound |= message is SyncPinsReply;
            return isFound && message is SegmentId or PutPinRequest;
        });
        Peer[] copies =
        [
            new(0, zero.Target, _ => zero.Intercept(lossy)), new(1, one.Target, _ => one.Intercept(lossy)),
            new(2, two.Target, _ => two.CreateCallInvoker()),
        ];
        var maker = new SnapshotMaker(volume.Volume, volume.Shape, copies, TimeProvider.System);
        await Assert.ThrowsAsync<SnapshotException>(() => maker.CreateAsync("second", "first", "", default));
    }

    private static async Task AppendAsync(TestWriter writer, int[] copies, byte fill)
    {
        await writer.SendAsync(copies, writer.Frame(TestRecords.FullPage(Key, TestRecords.Page(fill)), 8240));
        await writer.UntilAcked(copies, writer.End);
    }
}
