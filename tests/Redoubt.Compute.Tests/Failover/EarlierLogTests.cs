using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

/// <summary>A new primary fetches the WAL that replication slots need from storage.</summary>
[Full]
public sealed class EarlierLogTests
{
    private const int MessageBytes = 8 << 20;

    [Fact]
    [Exclusive]
    public async Task WAL_that_takes_longer_to_arrive_than_a_copy_may_be_silent_is_fetched()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1));
        var agent = await volume.StartAgentAsync("compute");
        await agent.ExecuteAsync("SELECT pg_switch_wal()");
        var end = Lsn.Parse(await agent.QueryAsync($"SELECT pg_logical_emit_message(true, 'long', repeat('x', {MessageBytes}))::text"));
        var state = await volume.WhenStorageAsync(0, 0, "the message", s => s.GroupVdl >= end.Value && s.Applied >= s.GroupVdl);

        await using var link = new Link(volume.Ports[0]) { Delay = TimeSpan.FromMilliseconds(25) };
        using var process = volume.Connect(0, link);
        var segment = volume.Segment(process, 0);
        var targets = new FixedTargets(new ReadTarget(segment, new SegmentLatency(), Behind: 0))
        {
            Epoch = state.Epoch,
            At = new GroupPosition(state.Vdl, state.GroupVdl),
        };
        var data = await new BootstrapReader(targets, 1, fetcher: null!, NullLogger.Instance).ReadAsync(cancellation);

        var wal = await new EarlierLog([segment], 1, state.Epoch, PgVersion.Pg17)
            .ReadAsync(ControlState.Decode(data.Control.Span), WalAddress.SegmentStart(end), end, Lsn.Invalid, cancellation);

        Assert.NotNull(wal);
        Assert.InRange(wal.Value.Span.Count((byte)'x'), MessageBytes, wal.Value.Length);
    }
}
