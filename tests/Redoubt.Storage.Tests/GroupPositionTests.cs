using Google.Protobuf;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>The volume's positions in a group that has nothing to do (docs/decisions/0030).</summary>
public sealed class GroupPositionTests
{
    private const ulong Night = 100 << 20;
    private static readonly int[] All = [0, 1, 2];

    [Fact]
    public async Task A_quiet_group_is_read_and_repaired_at_the_volumes_position_also_after_a_restart()
    {
        await using var volume = await TestVolume.StartAsync(3, groups: 2);
        await using var writer = new TestWriter(volume, 1, group: 1);
        await writer.OpenAsync(All);
        var key = KeyOfGroup1();
        byte[] record = TestRecords.FullPage(key, TestRecords.Page(7));
        await writer.SendAsync(All, writer.Frame(record, (ulong)((record.Length + 7) & ~7)));
        await writer.UntilAcked(All, writer.End);

        // The other group's log goes on, and the horizon with it.
        writer.Vdl = writer.End + Night;
        foreach (int i in All)
        {
            await writer.HeartbeatAsync(i, horizon: writer.Vdl);
            await TestVolume.Until(async () => (await volume.StateAsync(i, 1)).ReadPoint == writer.Vdl, "it is readable at the VDL");
        }

        foreach (int i in All)
        {
            // It moves when the other copies have said what they know of pins below.
            await TestVolume.Until(
                async () =>
                {
                    volume.Server(i).Host.Segments[1].Upkeep();
                    return await IsBelowHorizonAsync(volume, i, key, new GroupPosition(writer.End, writer.End));
                },
                "the horizon moves");
        }

        Assert.Equal(7, (await ReadAsync(volume, 0, key, new GroupPosition(writer.Vdl, writer.End)))[100]);

        // Nobody tells it the VDL again, and yet it mends its own row with a peer's help.
        await volume.StopAsync(0);
        await volume.StartAsync(0);
        var state = await volume.StateAsync(0, 1);
        Assert.Equal((writer.Vdl, writer.End, writer.Vdl), (state.Vdl, state.GroupVdl, state.ReadPoint));
        volume.Server(0).Host.Segments[1].SpoilRow(key, writer.End);
        Assert.Equal(7, (await ReadAsync(volume, 0, key, new GroupPosition(writer.Vdl, writer.End)))[100]);
        await volume.StopAsync(1);
        await volume.StopAsync(2);
        Assert.Equal(7, (await ReadAsync(volume, 0, key, new GroupPosition(writer.Vdl, writer.End)))[100]);
    }

    [Fact]
    public async Task What_a_peer_knows_of_the_vdl_comes_with_the_groups_own_end()
    {
        await using var volume = await TestVolume.StartAsync(3, groups: 2);
        await using var writer = new TestWriter(volume, 1, group: 1);
        await writer.OpenAsync(All);
        await writer.SendAsync([0, 1], writer.Frame(TestRecords.Commit(7)));
        await writer.UntilAcked([0, 1], writer.End);
        writer.Vdl = writer.End + Night;
        await writer.HeartbeatAsync(0);

        // Copy 2 hears of the VDL from others only. It does not take itself for complete there before it has the entry below.
        await TestVolume.Until(
            async () =>
            {
                var state = await volume.StateAsync(2, 1);
                Assert.True(state.ReadPoint < writer.Vdl || state.Applied == writer.End, $"{state}");
                return state.ReadPoint == writer.Vdl;
            },
            "the peers' VDL and log come by gossip");
    }

    [Fact]
    public async Task Positions_are_told_without_bodies_beginning_with_the_entry_that_ends_there()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0]);
        var ends = new List<ulong>();
        for (int i = 0; i < 5; i++)
        {
            await writer.SendAsync(0, writer.Frame(new byte[1000], 1000));
            ends.Add(writer.End);
        }

        await writer.UntilAcked(0, writer.End);
        Assert.Equal(ends[1..], await PositionsAsync(volume, ends[1], 0));
        Assert.Equal(ends[2..], await PositionsAsync(volume, ends[1] + 8, 0));
        Assert.Equal(ends[2..4], await PositionsAsync(volume, ends[1] + 8, ends[3]));
        Assert.Equal(ends, await PositionsAsync(volume, 0, 0));
    }

    [Fact]
    public void A_copy_that_missed_that_an_import_was_voided_forgets_it_when_it_hears_of_it_and_of_a_later_writer_together()
    {
        var core = new SegmentCore(_ => throw new InvalidOperationException("no frame is read"));
        core.Adopt(core.Epochs.Truncate(new TruncationPoint(1, 0, 0), []));
        core.HearVdl(1, 5, 5);
        bool kept = core.Adopt(core.Epochs.Truncate(new TruncationPoint(3, 0x2000000, 0x2000000), [new TruncationPoint(1, 0, 0), new TruncationPoint(2, 0, 0)]));
        Assert.False(kept);
        Assert.Equal((0UL, 0UL), (core.Vdl, core.GroupVdl));
    }

    [Fact]
    public async Task A_group_without_counters_locates_a_record_whose_writer_died_before_calling_it_durable()
    {
        await using var volume = await TestVolume.StartAsync(1, groups: 2);
        await using var writer = new TestWriter(volume, 1, group: 1);
        await writer.OpenAsync([0]);
        byte[] record = TestRecords.FullPage(KeyOfGroup1(), TestRecords.Page(7));
        await writer.SendAsync(0, writer.Frame(record, WalAddress.Align8((ulong)record.Length)));
        await writer.UntilAcked(0, writer.End);

        var located = await volume.Snapshots(0).LocateLsnAsync(
            new LocateLsnRequest { Segment = volume.Id(1), Epoch = 1, Lsn = writer.End, Control = true });
        Assert.Equal((writer.End, 0), (located.GroupEnd, located.Control.Length));
        Assert.True((await volume.StateAsync(0, 1)).Vdl < writer.End);
    }

    private static PageKey KeyOfGroup1()
    {
        var router = new GroupRouter(2);
        return Enumerable.Range(0, 64).Select(i => new PageKey(new RelFileLocator(1663, 5, 16384), Fork.Main, (uint)i * GroupRouter.StripeBlocks)).First(k => router.GroupOf(k) == 1);
    }

    private static async Task<byte[]> ReadAsync(TestVolume volume, int index, PageKey key, GroupPosition at)
    {
        byte[] bytes = new byte[PageKey.EncodedLength];
        key.Write(bytes);
        var reply = await volume.Client(index).GetPagesAsync(new GetPagesRequest
        {
            Segment = volume.Id(1), Epoch = 1, ReadPoint = at.At, CompleteAt = at.GroupEnd, Keys = ByteString.CopyFrom(bytes),
        });
        Assert.Equal(1, reply.Found[0]);
        return reply.Pages.ToByteArray();
    }

    private static async Task<List<ulong>> PositionsAsync(TestVolume volume, ulong from, ulong to)
    {
        var ends = new List<ulong>();
        var request = new FetchLogRequest { Segment = volume.Id(), Epoch = 1, From = from, To = to, Positions = true };
        await foreach (var chunk in volume.Client(0).FetchLog(request).ResponseStream.ReadAllAsync())
        {
            Read(chunk.Frame.Span, ends);
        }

        return ends;

        static void Read(ReadOnlySpan<byte> rest, List<ulong> ends)
        {
            while (rest.Length > 0)
            {
                var frame = LogFrame.Parse(rest);
                foreach (var entry in frame.Entries)
                {
                    Assert.Equal(0, entry.Body.Length);
                    ends.Add(entry.End.Value);
                }

                rest = rest[frame.Bytes.Length..];
            }
        }
    }

    private static async Task<bool> IsBelowHorizonAsync(TestVolume volume, int index, PageKey key, GroupPosition at)
    {
        try
        {
            await ReadAsync(volume, index, key, at);
            return false;
        }
        catch (RpcException e) when (e.Refusal() == Refusal.Horizon)
        {
            return true;
        }
    }
}
