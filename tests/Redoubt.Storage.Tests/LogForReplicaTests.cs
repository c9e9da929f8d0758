using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Tests;

public sealed class LogForReplicaTests
{
    private const ulong Begin = SegmentCore.FirstRecordLsn;

    [Fact]
    public void A_copy_applies_what_a_replica_knows_to_be_durable_but_not_if_that_is_of_a_newer_epoch()
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100, Begin + 200, Begin + 300));
        test.Ledger.Appends.Hear(writer, Begin + 100, Begin + 100, 0);

        // The next writer may have cut this copy's log off and written something else there.
        Assert.Equal(Begin + 100, ApplyLimitAfter(epoch: 2, Begin + 300));
        Assert.Equal(Begin + 200, ApplyLimitAfter(epoch: 1, Begin + 200));

        ulong ApplyLimitAfter(ulong epoch, ulong end)
        {
            test.Ledger.Replicas.Attend(new AttendRequest { Replica = "replica", DurableEpoch = epoch, DurableEnd = end });
            test.Ledger.Store.RunsToApply(long.MaxValue, out ulong limit);
            return limit;
        }
    }

    [Fact]
    public void A_replica_gets_every_durable_entry_once_and_none_that_could_be_cut_off()
    {
        var disk = new FaultyDisk();
        using var test = new TestLedger(disk: disk);
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100, Begin + 200, Begin + 300));
        test.Ledger.Appends.Hear(writer, Begin + 200, Begin + 200, 0);
        int readsBefore = disk.Reads;
        using var log = new LogForReplica(test.Ledger, Begin + 100);
        Assert.Equal([Begin + 200], Next());
        Assert.Equal(readsBefore, disk.Reads); // commits need the disk

        // The writer sends its log there at once from now on, and says at once what is durable.
        Assert.True(test.Ledger.Replicas.IsFollowed);
        test.Append(writer, test.Frame(1, Begin + 300, Begin + 400));
        Assert.Empty(Next());

        // The next writer cuts off what was never durable, and writes something else there.
        writer = test.OpenWriter(2, Begin + 200, new TruncationPoint(1, 0, 0));
        test.Append(writer, test.Frame(2, Begin + 200, Begin + 350));
        Assert.Empty(Next());
        Assert.False(log.AwaitMore(0));
        test.Ledger.Appends.Hear(writer, Begin + 350, Begin + 350, 0);
        Assert.True(log.AwaitMore(0));
        Assert.Equal([Begin + 350], Next());
        log.Dispose();
        Assert.False(test.Ledger.Replicas.IsFollowed);

        List<ulong> Next()
        {
            byte[] frames = new byte[TailStream.MaxPayload];
            var ends = new List<ulong>();
            if (log.Read(frames) > 0)
            {
                foreach (var entry in LogFrame.Parse(frames).Entries)
                {
                    ends.Add(entry.End.Value);
                }
            }

            return ends;
        }
    }
}
