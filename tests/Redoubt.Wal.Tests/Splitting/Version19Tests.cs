using static Redoubt.Wal.Tests.Splitting.RecordBuilder;

namespace Redoubt.Wal.Tests.Splitting;

/// <summary>What <c>verify redo</c> cannot show of PostgreSQL 19: the ends of ranges, malformed records, and page LSNs.</summary>
public sealed class Version19Tests
{
    private const PgVersion Version = PgVersion.Pg19;
    private const ulong MembersPerPage = 1636, Pages = 0xFFFF_FFE0;
    private static readonly RelFileLocator Table = new(1663, 5, 16384);

    private readonly ControlState _control = ControlState.Blank(Version);

    [Fact]
    public void Members_are_numbered_up_to_the_last_file_that_a_key_can_name_and_refused_beyond()
    {
        const ulong End = Pages * MembersPerPage;
        var split = SplitResult.Of(Create(multi: 1023, End - 2), _control, Version);
        Assert.Equal(
            [(Fork.SlruMultiXactOffsets, 0u), (Fork.SlruMultiXactOffsets, 1u), (Fork.SlruMultiXactMembers, (uint)Pages - 1)],
            split.Changes.Select(change => (change.Key.Fork, change.Key.Block)));
        Assert.Equal(End - 2, BitConverter.ToUInt64(Redo(split, 0, new byte[8192]), 1023 * 8));
        Assert.Equal(End - 1, BitConverter.ToUInt64(Redo(split, 1, new byte[8192])));
        Assert.Equal(777u, BitConverter.ToUInt32(Redo(split, 2, new byte[8192]), (408 * 20) + 4 + (2 * 4)));
        _control.Apply(Version, Create(multi: 1023, End - 2));
        Assert.Equal(End - 1, ControlState.Decode(_control.Encode()).NextMultiXactOffset);

        Assert.All(
            (ulong[])[End - 1, End, 1UL << 50, ulong.MaxValue],
            offset => Assert.Throws<WalFormatException>(() => SplitResult.Of(Create(multi: 5, offset), _control, Version)));
        var zero = new RecordBuilder(RmgrId.MultiXact, 0x10).Main(BitConverter.GetBytes(Pages));
        Assert.Throws<WalFormatException>(() => SplitResult.Of(zero.Record(), _control, Version));

        string last = RelPath.SlruFile(Version, Fork.SlruMultiXactMembers, (uint)(Pages / 32) - 1);
        Assert.Equal("pg_multixact/members/000000007FFFFFE", last);
        Assert.True(RelPath.TryParse(last, out var key));
        Assert.Equal(Pages - 32, key.Block);
        Assert.False(RelPath.TryParse("pg_multixact/members/000000008000000", out _));
    }

    [Fact]
    public void A_truncation_keeps_the_pages_before_the_oldest_multixact_and_member()
    {
        var record = new RecordBuilder(RmgrId.MultiXact, 0x30).Main(U32(5, 64 * 1024), BitConverter.GetBytes(3_200_000 * MembersPerPage));
        var events = SplitResult.Of(record.Record(), _control, Version).Events;
        Assert.Equal("members truncated 0 3199999", events[0]);
        Assert.EndsWith(" 63", events[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0x100, 1)]
    [InlineData(0x300, 3)]
    public void A_prune_record_that_only_sets_bits_moves_the_lsn_of_the_map_alone(ushort flags, byte bits)
    {
        var record = Prune(flags, heapBlock: 1);
        RecordParts.Parse(record, out RecordParts parts);
        Assert.True(HeapVisibility.IsOnlyChange(Version, record, parts));
        Assert.False(HeapVisibility.IsOnlyChange(PgVersion.Pg18, record, parts));

        var split = SplitResult.Of(record, _control, Version);
        byte[] heap = new byte[8192];
        U16(24, 8192, 8192, 0x2004, 99).CopyTo(heap, 12);
        Redo(split, 0, heap);
        Assert.Equal((0UL, (byte)4, 0u), (BitConverter.ToUInt64(heap), heap[10], BitConverter.ToUInt32(heap, 20)));
        byte[] map = Redo(split, 1, new byte[8192]);
        Assert.Equal((0x2000100u, bits << 2), (BitConverter.ToUInt32(map, 4), (int)map[24]));

        Assert.Throws<RedoException>(() => Redo(split, 0, new byte[8192]));
        Assert.Throws<RedoException>(() => Redo(SplitResult.Of(Prune(flags, heapBlock: 40_000), _control, Version), 1, new byte[8192]));
    }

    [Fact]
    public void A_checkpoint_that_is_made_says_whether_logical_decoding_is_on()
    {
        _control.MoveTo(new Lsn(0x2000000), new Lsn(0x1FFFF00));
        foreach (byte isOn in (byte[])[1, 0])
        {
            Assert.True(_control.Apply(Version, _control.MakeRecord(RmgrId.Xlog, 0xF0, xid: 0, [isOn]).AsRead));
            var made = ControlState.Decode(_control.Encode()).MakeShutdownCheckpoint(Version, DateTimeOffset.UnixEpoch);
            Assert.Equal((96, isOn), (made.Checkpoint.Length, made.Checkpoint[24]));
        }

        Assert.Throws<WalFormatException>(() => _control.Apply(Version, _control.MakeRecord(RmgrId.Xlog, 0xF0, xid: 0, []).AsRead));
    }

    [Theory]
    [InlineData(PgVersion.Pg18, RmgrId.Xlog, 0xF0)]
    [InlineData(PgVersion.Pg18, RmgrId.Xlog, 0xC0)]
    [InlineData(PgVersion.Pg19, RmgrId.Heap2, 0x40)]
    [InlineData(PgVersion.Pg19, RmgrId.Gist, 0x70)]
    public void A_kind_of_another_version_is_refused(PgVersion version, byte rmgr, byte info) => Assert.Throws<UnsupportedRecordException>(
        () => RecordSplitter.RequireSupported(version, new RecordBuilder(rmgr, info).Main(U32(0)).Record()));

    private static WalRecord Create(uint multi, ulong offset) =>
        new RecordBuilder(RmgrId.MultiXact, 0x20).Main(U32(multi, 0), BitConverter.GetBytes(offset), U32(1, 777, 0)).Record();

    private static WalRecord Prune(ushort flags, uint heapBlock) => new RecordBuilder(RmgrId.Heap2, 0x10)
        .Block(0, Table, Fork.Main, heapBlock).Block(1, Table, Fork.VisibilityMap, 0).Main(U16(flags)).Record();

    private static byte[] Redo(SplitResult split, int index, byte[] page)
    {
        PageRedo.Apply(Version, split[index], page);
        return page;
    }
}
