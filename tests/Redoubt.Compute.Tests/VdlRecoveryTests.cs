using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

/// <summary>Where a volume's log ends when copies stand inside a long record.</summary>
public class VdlRecoveryTests
{
    private const ulong First = VdlRecovery.FirstRecord + 0x1000;

    [Fact]
    public void With_one_group_the_log_ends_with_the_last_whole_record_that_any_copy_has()
    {
        var view = View(
            (Scl: First + 900, RecordEnd: First + 100),   // far inside a record
            (Scl: First + 200, RecordEnd: First + 200),
            (Scl: First + 150, RecordEnd: First + 100));
        Assert.Equal(First + 200, view.HighestEnd);
        Assert.Equal(1, view.MostComplete.Segment.Copy);
    }

    [Fact]
    public void A_copy_that_missed_a_truncation_counts_to_where_it_cut_though_it_stands_inside_a_record_above()
    {
        var cut = new Truncation { Epoch = 2, Above = First + 100, GroupEnd = First + 100 };
        var missed = State(0, First + 900, First + 300);
        var took = State(1, First + 100, First + 100);
        took.State.Truncations.Add(cut);
        var view = GroupView.Of(0, [missed, took]);
        Assert.Equal([First + 100, First + 100], view.Members.Select(m => m.ValidEnd));
    }

    [Fact]
    public void Storage_that_does_not_say_where_its_last_record_ends_is_refused()
    {
        var old = State(0, First + 900, 0);
        var refused = Assert.Throws<VolumeMismatchException>(() => GroupView.Of(0, [old]));
        Assert.Contains("older", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task With_three_groups_a_record_in_parts_counts_when_all_have_its_last_part()
    {
        LogPosition before = Entry(First, First + 100, 0b010, LogEntryKind.WalRecord);
        LogPosition[] parts =
        [
            Entry(First + 100, First + 300, 0b111, LogEntryKind.RecordPart),
            Entry(First + 100, First + 500, 0b111, LogEntryKind.RecordPart),
            Entry(First + 100, First + 600, 0b111, LogEntryKind.RecordEnd),
        ];
        LogPosition after = Entry(First + 600, First + 700, 0b001, LogEntryKind.WalRecord);

        var whole = await WalkAsync(First, [.. parts, after], [before, .. parts], parts);
        Assert.Equal((First + 700, First + 600), (whole.Vdl, whole.LastStart));
        Assert.Equal([First + 700, First + 600, First + 600], whole.GroupEnds);

        var end = await WalkAsync(First, parts, [before, .. parts], parts);
        Assert.Equal((First + 600, First + 100), (end.Vdl, end.LastStart));

        // One group stands inside the record: it never happened, nor did what others have of it.
        var cut = await VdlRecovery.WalkAsync(First, [
            Walk(First, First - 500, [.. parts, after]), Walk(First, First, [before, .. parts]), Walk(First, First - 300, parts[..2], validEnd: First - 300)]);
        Assert.Equal((First + 100, First), (cut.Vdl, cut.LastStart));
        Assert.Equal([First - 500, First + 100, First - 300], cut.GroupEnds);
    }

    [Fact]
    public async Task A_group_without_log_ends_where_its_copy_stands_and_not_at_nothing()
    {
        // A copy rebuilt from pages, while the group was quiet: its log is empty.
        var end = await VdlRecovery.WalkAsync(First, [
            Walk(First, First - 100, [Entry(First, First + 100, 0b01, LogEntryKind.WalRecord)]), Walk(First, First, [], validEnd: First - 5000)]);
        Assert.Equal(First + 100, end.Vdl);
        Assert.Equal([First + 100, First - 5000], end.GroupEnds);
    }

    [Fact]
    public async Task Records_that_another_group_lacks_are_cut_off_and_its_end_stays()
    {
        LogPosition both = Entry(First + 100, First + 200, 0b11, LogEntryKind.WalRecord);
        var end = await VdlRecovery.WalkAsync(First, [
            Walk(First, First - 800, [Entry(First, First + 100, 0b01, LogEntryKind.WalRecord), both]), Walk(First, First, [], validEnd: First - 900)]);
        Assert.Equal(First + 100, end.Vdl);
        Assert.Equal([First + 100, First - 900], end.GroupEnds);
    }

    [Fact]
    public async Task The_start_of_the_last_record_is_known_when_its_end_is_the_known_vdl()
    {
        LogPosition[] parts =
        [
            Entry(First, First + 600, 0b11, LogEntryKind.RecordEnd),
            Entry(First + 600, First + 900, 0b11, LogEntryKind.RecordPart),
        ];
        var end = await WalkAsync(First + 600, parts, parts);
        Assert.Equal((First + 600, First), (end.Vdl, end.LastStart));
        Assert.Equal([First + 600, First + 600], end.GroupEnds);
    }

    [Fact]
    public async Task A_log_that_is_told_in_part_ends_recovery_and_not_the_log()
    {
        LogPosition one = Entry(First, First + 100, 0b01, LogEntryKind.WalRecord), two = Entry(First + 100, First + 200, 0b01, LogEntryKind.WalRecord);
        var early = await Assert.ThrowsAsync<SegmentUnavailableException>(() => VdlRecovery.WalkAsync(First, [Walk(First, First, [one], validEnd: First + 200)]));
        Assert.Contains("ends at 0/1001064 instead of 0/10010C8", early.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<SegmentUnavailableException>(() => VdlRecovery.WalkAsync(First, [Walk(First, First + 100, [two])]));
        await Assert.ThrowsAsync<SegmentUnavailableException>(() => VdlRecovery.WalkAsync(First, [Walk(First, First, [one, two with { PrevEnd = First + 150 }])]));
    }

    [Fact]
    public async Task Logs_that_contradict_each_other_are_refused()
    {
        LogPosition mine = Entry(First, First + 100, 0b11, LogEntryKind.WalRecord), theirs = Entry(First, First + 200, 0b11, LogEntryKind.WalRecord);
        await Assert.ThrowsAsync<InvalidDataException>(() => WalkAsync(First, [mine], [theirs]));
        await Assert.ThrowsAsync<InvalidDataException>(() => WalkAsync(First, [mine with { GroupMask = 1 }, Entry(First + 100, First + 200, 0b01, LogEntryKind.WalRecord)],
            [Entry(First + 50, First + 150, 0b10, LogEntryKind.WalRecord)]));
    }

    [Fact]
    public async Task A_walk_over_much_log_holds_one_entry_of_each_group()
    {
        const int Count = 200_000;
        ulong last = First;
        for (int i = 0; i < Count; i++)
        {
            last = WalAddress.NextRecordStart(new Lsn(last)).Value + 8;
        }

        int[] read = new int[2];
        var end = await VdlRecovery.WalkAsync(First, [.. Enumerable.Range(0, 2).Select(g => new GroupWalk($"group {g}", First, last, LazilyAsync(g)))]);
        Assert.Equal(last, end.Vdl);
        Assert.Equal([Count, Count], read);

        async IAsyncEnumerable<LogPosition> LazilyAsync(int group)
        {
            ulong at = First;
            for (int i = 0; i < Count; i++)
            {
                await Task.CompletedTask;
                read[group]++;
                Assert.True(Math.Abs(read[0] - read[1]) <= 1, "a group is read ahead of what is walked");
                ulong start = WalAddress.NextRecordStart(new Lsn(at)).Value;
                yield return new LogPosition(start, start + 8, at, 0b11, LogEntryKind.WalRecord);
                at = start + 8;
            }
        }
    }

    [Fact]
    public async Task Without_the_first_record_in_group_0_nothing_was_finished()
    {
        LogPosition import = new(0, 1, 0, 0, LogEntryKind.Import);
        LogPosition first = Entry(First, First + 100, 0b01, LogEntryKind.WalRecord), second = Entry(First + 100, First + 200, 0b10, LogEntryKind.WalRecord);
        var lost = await WalkAsync(0, [import], [import with { End = 2 }, second]);
        Assert.True(lost.Vdl < VdlRecovery.FirstRecord);
        Assert.Equal([0UL, 0UL], lost.GroupEnds);
        var there = await WalkAsync(0, [import, first], [import with { End = 2 }, second]);
        Assert.Equal((First + 200, First + 100), (there.Vdl, there.LastStart));
        Assert.Equal([First + 100, First + 200], there.GroupEnds);
    }

    [Fact]
    public void What_is_applied_and_where_the_log_begins_show_how_far_the_volume_is_durable()
    {
        var heard = State(0, First + 900, First + 900);
        heard.State.Vdl = First + 100;
        var applied = State(1, First + 900, First + 900);
        applied.State.Applied = First + 300;
        var trimmed = State(2, First + 900, First + 900);
        trimmed.State.LogStart = First + 200;
        Assert.Equal(First + 300, GroupView.Of(0, [heard, applied, trimmed]).KnownVdl);

        // An import that never finished was voided while this copy was away.
        applied.State.Applied = 7;
        heard.State.Truncations.Add(new Truncation { Epoch = 2, Above = 0, GroupEnd = 0 });
        Assert.Equal(0UL, GroupView.Of(0, [applied, State(0, 0, 0) with { State = heard.State.Clone() }]).Members.Single(m => m.State == applied.State).KnownVdl);
    }

    /// <summary>Walks whole logs: each begins with the first entry that it has.</summary>
    private static Task<RecoveredEnd> WalkAsync(ulong known, params LogPosition[][] logs) =>
        VdlRecovery.WalkAsync(known, [.. logs.Select(log => Walk(known, Math.Min(log[0].Start, known), log))]);

    /// <param name="known">Where the walk begins.</param>
    /// <param name="before">End of the entry before the first.</param>
    /// <param name="log">The entries, chained here unless they say otherwise.</param>
    /// <param name="validEnd">Where the copy's log ends, when not with the last entry.</param>
    private static GroupWalk Walk(ulong known, ulong before, LogPosition[] log, ulong? validEnd = null)
    {
        var chained = new List<LogPosition>();
        foreach (var entry in log)
        {
            chained.Add(entry.PrevEnd != 0 ? entry : entry with { PrevEnd = before });
            before = entry.End;
        }

        return new GroupWalk("storage-0 group 0", known, validEnd ?? before, chained.ToAsyncEnumerable());
    }

    private static LogPosition Entry(ulong start, ulong end, ulong mask, LogEntryKind kind) => new(start, end, 0, mask, kind);

    private static GroupView View(params (ulong Scl, ulong RecordEnd)[] copies) =>
        GroupView.Of(0, copies.Select((c, i) => State(i, c.Scl, c.RecordEnd)));

    private static (ISegment Segment, SegmentState State) State(int copy, ulong scl, ulong recordEnd) => (
        new ScriptedSegment(copy),
        new SegmentState { Segment = new SegmentId(), Epoch = 1, Scl = scl, RecordEnd = recordEnd });
}
