namespace Redoubt.Wal.Tests;

public sealed class ForeignWalTests
{
    private const PgVersion Version = PgVersion.Pg17;
    private const byte EndOfRecovery = 0x90, OverwriteContRecord = 0xD0, NextOid = 0x30;

    [Theory]
    [InlineData(8, 0)]
    [InlineData(208, 0)]
    [InlineData(232, 0)]
    [InlineData(240, 0)]
    [InlineData(4000, 1)]
    [InlineData(8, 3000)]
    public void A_torn_record_becomes_a_filler_that_leaves_no_gap(int bytesBeforePage, int pages)
    {
        var control = At(0x200_4000UL - (ulong)bytesBeforePage);
        var source = At(0x200_4000UL + ((ulong)pages * WalAddress.PageSize), control.LastRecordStart);
        var overwrite = Next(source, OverwriteContRecord, new byte[16]);
        var after = Next(source, NextOid, new byte[4]);

        var filler = ForeignWal.Adopt(control, overwrite.AsRead);
        Assert.Equal((control.Lsn, overwrite.End), (filler.Start, WalAddress.RecordEnd(filler.Start, (uint)filler.Bytes.Length)));
        Assert.Equal(overwrite.End, filler.End);
        control.Apply(Version, filler);

        var linked = ForeignWal.Adopt(control, after.AsRead);
        Assert.Equal((after.Start, filler.Start), (linked.Start, linked.Prev));
        Assert.Null(RecordHeader.CrcError(linked.Bytes, RecordHeader.Crc(linked.Bytes)));
    }

    [Fact]
    public void The_sources_timeline_is_remembered_until_the_first_own_checkpoint()
    {
        var control = At(0x200_0100);
        byte[] promotion = new byte[24];
        (promotion[8], promotion[12]) = (7, 6);
        control.Apply(Version, ForeignWal.Adopt(control, Next(At(0x200_0100), EndOfRecovery, promotion).AsRead));
        control = ControlState.Decode(control.Encode());
        Assert.Equal((1U, 7U), (control.Timeline, control.ForeignTimeline!.Value));

        var checkpoint = control.MakeShutdownCheckpoint(Version, DateTimeOffset.UnixEpoch);
        control.Apply(Version, new WalRecord(checkpoint.Start, checkpoint.End, checkpoint.Record));
        Assert.Equal((1U, null), (control.Timeline, control.ForeignTimeline));
    }

    [Fact]
    public void The_kept_files_of_another_cluster_are_dropped()
    {
        var control = At(0x200_0100);
        var adopted = ForeignWal.Adopt(control, KeptFile.Here(control, KeptFile.PathOfSlot("other"), "state"u8).AsRead);
        RecordParts.Parse(adopted, out RecordParts parts);
        Assert.False(KeptFile.TryRead(parts.MainData, out _, out _, out _));
    }

    [Theory]
    [InlineData(0x200_0108UL, 0x200_00C0UL)]
    [InlineData(0x200_0100UL, 0x200_00B8UL)]
    public void A_record_of_another_history_is_refused(ulong start, ulong previous)
    {
        var record = Next(At(start, new Lsn(previous)), NextOid, new byte[4]);
        Assert.Throws<WalFormatException>(() => { ForeignWal.Adopt(At(0x200_0100), record.AsRead); });
    }

    private static ControlState At(ulong end, Lsn? last = null)
    {
        var control = ControlState.Blank(Version);
        control.MoveTo(new Lsn(end), last ?? new Lsn(end - 64));
        return control;
    }

    private static MadeRecord Next(ControlState control, byte kind, byte[] data)
    {
        var record = control.MakeRecord(RmgrId.Xlog, kind, xid: 0, data);
        control.MoveTo(record.End, record.Start);
        return record;
    }
}
