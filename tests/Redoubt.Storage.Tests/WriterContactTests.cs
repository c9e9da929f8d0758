using System.Net.Sockets;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Witness;

namespace Redoubt.Storage.Tests;

/// <summary>What a copy takes for contact with a compute, and what it refuses from one that knows only an earlier run of it.</summary>
public sealed class WriterContactTests
{
    private const ulong Epoch = 1;

    [Fact]
    public async Task A_batch_that_waits_for_a_full_disk_counts_as_contact_only_for_a_while()
    {
        var (time, hour) = (new SkippedTime(), TimeSpan.FromHours(1));
        await using var volume = await TestVolume.StartAsync(1, change: o => o with { Time = time });
        await using var writer = new TestWriter(volume, Epoch);
        await writer.OpenAsync([0]);
        var segment = volume.Server(0).Host.Segments[0];
        segment.Log.PretendFull = true;
        await writer.SendAsync(0, writer.Frame([1]));
        await Wait.UntilAsync("a failed write", () => segment.State().Message.Contains("No space left", StringComparison.Ordinal));

        time.Skip(hour);
        Assert.InRange(segment.Silence.Duration, hour - WriterSilence.LongestBatch, 2 * hour);

        // A live writer comes again.
        using var again = RawStream.OpenLog(volume, Epoch);
        Assert.InRange(segment.Silence.Duration, TimeSpan.Zero, hour / 2);
    }

    [Fact]
    public async Task A_copy_that_has_restarted_takes_no_stream_and_no_durable_end_meant_for_its_earlier_run()
    {
        const ulong Durable = 0x2000000;
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = new TestWriter(volume, Epoch);
        await writer.GrantAsync(0);
        ulong earlier = (await volume.StateAsync(0)).Run;
        await volume.StopAsync(0);
        await volume.StartAsync(0);
        var state = await Wait.ForAsync("a vote", () => volume.StateAsync(0), s => s.Vote is not null);

        using Socket refused = Open(volume, state.Vote, earlier), served = Open(volume, state.Vote, state.Run);
        Assert.Equal(0, RawStream.Receive(refused, new byte[LogStream.AckLength]));
        Assert.Equal(0UL, RawStream.Acked(served, 0));
        Assert.Equal((0UL, Durable), (await VdlAfterAsync(earlier), await VdlAfterAsync(state.Run)));

        async Task<ulong> VdlAfterAsync(ulong run) => (await volume.Client(0).AttendAsync(
            new AttendRequest { Segment = volume.Id(), Replica = "r", DurableEpoch = Epoch, DurableEnd = Durable, Run = run })).State.Vdl;
    }

    private static Socket Open(TestVolume volume, Vote vote, ulong run)
    {
        var socket = RawStream.Connect(volume);
        socket.Send(new StreamHello(LogStream.Magic, volume.Volume, 0, Epoch) { Vote = vote, Run = run }.Encode());
        return socket;
    }
}
