using System.Text;

namespace Redoubt.Wal.Tests;

public sealed class StandbySnapshotTests
{
    private const ulong File = 5UL * WalAddress.SegmentSize;
    private ControlState _control = ControlState.Blank(PgVersion.Pg17);

    [Fact]
    public void One_whose_beginning_was_missed_does_not_count()
    {
        _control.MoveTo(new Lsn(File), new Lsn(8));
        var snapshot = new StandbySnapshot();
        Follow(snapshot, Running(next: 700), Mark(StandbySnapshot.Ends), Mark(StandbySnapshot.Begins), Mark("a user's"), Running(next: 800), Running(next: 900));
        Assert.False(snapshot.End.IsValid);
        Assert.Throws<ArgumentException>(() => _control.BeginStandbyWith(snapshot, DateTimeOffset.UtcNow));
        Follow(snapshot, Mark(StandbySnapshot.Ends));
        Assert.Equal(_control.Lsn, snapshot.End);
        RecordParts.Parse(_control.BeginStandbyWith(snapshot, DateTimeOffset.UtcNow)[0].AsRead, out RecordParts checkpoint);
        Assert.Equal(800UL, CheckPointFields.UInt64(checkpoint.MainData, VersionFormat.Of(_control.Version).CheckPoint.NextXid));
        Assert.Equal(790U, CheckPointFields.UInt32(checkpoint.MainData, VersionFormat.Of(_control.Version).CheckPoint.OldestActiveXid));
    }

    [Theory]
    [InlineData(File)]
    [InlineData(File + WalAddress.PageSize)]
    public void Its_checkpoint_leads_into_the_log_wherever_a_page_or_a_file_ends(ulong border)
    {
        for (var at = new Lsn(border - 256); at.Value < border + 256; at = WalAddress.NextRecordStart(at) + 8)
        {
            _control = ControlState.Blank(PgVersion.Pg17);
            _control.MoveTo(at, new Lsn(8));
            var snapshot = new StandbySnapshot();
            MadeRecord[] log = [Mark(StandbySnapshot.Begins), Running(next: 800), Mark(StandbySnapshot.Ends)];
            Follow(snapshot, log);
            MadeRecord[] own = [.. _control.BeginStandbyWith(snapshot, DateTimeOffset.UtcNow), .. log[1..]];
            Lsn start = _control.LastOnlineCheckpointRedo, page = WalAddress.PageStart(start);
            var image = new LogImage(PgVersion.Pg17, 1, 1, page);
            Array.ForEach(own, r => image.Add(r.Start, r.End, r.Bytes));
            using var reader = new WalStreamReader(PgVersion.Pg17, start);
            reader.Append(start, image.Bytes.Span[WalAddress.PageOffset(start)..]);
            foreach (var made in own)
            {
                Assert.True(reader.TryRead(out var record));
                Assert.Equal(made.Start, record.Start);
            }
        }
    }

    [Theory]
    [InlineData(File)]
    [InlineData(File + WalAddress.PageSize)]
    public void The_checkpoint_of_a_standby_that_stays_ends_at_its_moment_wherever_that_is(ulong border)
    {
        for (var at = new Lsn(border - 256); at.Value < border + 256; at = WalAddress.NextRecordStart(at) + 8)
        {
            _control.MoveTo(at, new Lsn(8));
            Assert.Equal(at, _control.BeginStandbyThatStays(DateTimeOffset.UtcNow).End);
        }
    }

    private static void Follow(StandbySnapshot snapshot, params MadeRecord[] records) => Array.ForEach(records, r => snapshot.Follow(r.AsRead));

    private MadeRecord Mark(string name) => Next(RmgrId.Xlog, StandbySnapshot.RestorePoint, [.. new byte[8], .. Encoding.ASCII.GetBytes(name.PadRight(64, '\0'))]);

    private MadeRecord Running(uint next) =>
        Next(RmgrId.Standby, StandbySnapshot.RunningXacts, [.. new byte[12], .. BitConverter.GetBytes(next), .. BitConverter.GetBytes(next - 10), .. new byte[4]]);

    private MadeRecord Next(byte rmgr, byte info, byte[] data)
    {
        var record = _control.MakeRecord(rmgr, info, xid: 0, data);
        _control.Apply(PgVersion.Pg17, record.AsRead);
        return record;
    }
}
