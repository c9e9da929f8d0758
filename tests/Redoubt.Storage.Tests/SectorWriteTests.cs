using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

public sealed class SectorWriteTests
{
    [Theory]
    [InlineData(512)]
    [InlineData(4096)]
    public void A_commit_writes_only_the_sectors_that_it_touches_and_survives_a_crash(int sector)
    {
        var disk = new FaultyDisk { Sector = sector };
        using var test = new TestLedger(disk: disk);
        var (writer, random, frame) = (test.OpenWriter(1), new Random(1), new LogFrameWriter());
        (long At, int Length) last = default;
        int thread = Environment.CurrentManagedThreadId;
        disk.WritingDirectly = (at, length) => last = Environment.CurrentManagedThreadId == thread ? (at, length) : last;
        List<(LogAddress At, byte[] Bytes)> frames = [];
        ulong end = 0;
        for (int length = 1; length < 9000; length += 29)
        {
            byte[] body = new byte[length];
            random.NextBytes(body);
            frame.Begin(1, new Lsn(end));
            end = Math.Max(end, SegmentCore.FirstRecordLsn) + 104;
            frame.Add(LogEntryKind.WalRecord, new Lsn(end - 8), new Lsn(end), 1, body);
            byte[] bytes = frame.Finish().ToArray();
            frames.Add((test.Append(writer, bytes).At, bytes));
            Assert.Equal((0, 0), (last.At % sector, last.Length % sector));
            Assert.InRange(last.Length, bytes.Length, bytes.Length + 40 + (2 * sector));
        }

        test.Crash();
        Assert.Equal((end, 0), (test.Ledger.Scl, test.DamageFound));
        Assert.All(frames, each => Assert.Equal(each.Bytes, test.Ledger.Log.Read(each.At)));
    }
}
