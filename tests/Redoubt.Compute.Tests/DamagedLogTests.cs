using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

/// <summary>Log that storage sends damaged is as good as none: another copy is asked.</summary>
public sealed class DamagedLogTests
{
    [Fact]
    public void A_copy_that_sends_damaged_log_is_one_that_does_not_answer()
    {
        using var segment = new FakeSegment();
        var writer = new LogFrameWriter();
        writer.Begin(1, new Lsn(0));
        writer.Add(LogEntryKind.WalRecord, new Lsn(0x1000000), new Lsn(0x1000008), 1, [1, 2, 3]);
        byte[] frame = writer.Finish().ToArray();
        int entries = 0;
        segment.Segment.Read(frame, (in LogEntry _) => entries++);
        Assert.Equal(1, entries);
        for (int i = 0; i < frame.Length; i++)
        {
            byte[] bad = [.. frame];
            bad[i] ^= 0x10;
            Assert.Throws<SegmentUnavailableException>(() => segment.Segment.Read(bad, (in LogEntry _) => { }));
        }

        Assert.Throws<SegmentUnavailableException>(() => segment.Segment.Read(frame.AsSpan(..^1), (in LogEntry _) => { }));
    }
}
