using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Tests;

public sealed class LedgerTests
{
    private const ulong Begin = SegmentCore.FirstRecordLsn;

    [Fact]
    public void A_frame_that_was_refused_does_not_keep_the_copy_from_starting()
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100, Begin + 200));

        // It overlaps the chain's end and has no entry that continues it.
        var bad = test.Append(writer, test.Frame(1, Begin + 100, Begin + 160, Begin + 260));
        Assert.IsType<ChainException>(bad.Refusal);
        Assert.NotNull(writer.Failure);
        test.Append(test.OpenWriter(2, Begin + 200, new TruncationPoint(1, 0, 0)), test.Frame(2, Begin + 200, Begin + 300));
        Assert.Equal(Begin + 300, test.Ledger.Scl);
        for (int i = 0; i < 3; i++)
        {
            test.Restart();
            Assert.Equal(Begin + 300, test.Ledger.Scl);
        }
    }

    [Fact]
    public void A_writer_cannot_bring_a_frame_of_an_epoch_that_it_does_not_have()
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        byte[] frame = test.Frame(9, 0, Begin + 100);
        Assert.Throws<LogFrameException>(() => PendingAppend.Parse(frame, writer));
        Assert.NotNull(PendingAppend.Parse(test.Frame(1, 0, Begin + 100), writer));
    }

    [Fact]
    public void A_reader_cannot_raise_the_VDL()
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100, Begin + 200));
        test.Ledger.Appends.Hear(writer, Begin + 100, Begin + 100, 0);
        test.Ledger.Horizon.BeginRead(1, Begin + 200, Begin + 200);
        Assert.Equal(Begin + 100, test.Ledger.Positions().Vdl);
        Assert.Equal(Begin + 100, test.Ledger.Store.ApplyLag);
        test.Ledger.Horizon.EndRead(Begin + 200);
    }

    [Fact]
    public void A_copy_whose_last_acknowledged_batch_has_rotted_says_so_and_does_not_count_until_it_has_it_again()
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100));
        byte[] frame = test.Frame(1, Begin + 100, Begin + 200);
        var last = test.Append(writer, frame);
        test.Ledger.MarkLog(TimeSpan.Zero);
        Assert.True(test.Ledger.Members.Counts);
        test.Crash(() => test.Spoil(last.At, frame.Length - 1, 0xFF));
        Assert.Equal(Begin + 100, test.Ledger.Scl);
        Assert.False(test.Ledger.Members.Counts);
        Assert.False(test.Ledger.State().Joined);
        Assert.Equal(PeerNeed.LogAtOnce, test.Ledger.Status.Need());
        Assert.Empty(test.Ledger.Damage.TakeRepaired());

        test.Append(null, frame);
        Assert.True(test.Ledger.Members.Counts);
        Assert.Single(test.Ledger.Damage.TakeRepaired());
        test.Restart();
        Assert.True(test.Ledger.Members.Counts);
        Assert.Equal(Begin + 200, test.Ledger.Scl);
    }

    [Fact]
    public void A_batch_that_a_crash_tore_was_promised_to_nobody()
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100));
        test.Ledger.MarkLog(TimeSpan.Zero);
        byte[] frame = test.Frame(1, Begin + 100, Begin + 200);
        var last = test.Append(writer, frame);
        test.Crash(() => test.Spoil(last.At, 0, new byte[frame.Length]));
        Assert.Equal(Begin + 100, test.Ledger.Scl);
        Assert.True(test.Ledger.Members.Counts);
        Assert.Equal(PeerNeed.None, test.Ledger.Status.Need());
    }

    [Fact]
    public void A_copy_with_damage_in_the_middle_of_its_log_does_not_count_until_a_truncation_says_that_what_it_lacks_never_happened()
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100));
        var middle = test.Append(writer, test.Frame(1, Begin + 100, Begin + 200));
        test.Append(writer, test.Frame(1, Begin + 200, Begin + 300));
        test.Crash(() => test.Spoil(middle.At, middle.At.Length - 1, 0xFF));
        Assert.Equal(Begin + 100, test.Ledger.Scl);
        Assert.False(test.Ledger.Members.Counts);
        test.Ledger.Epochs.Learn([new() { Epoch = 1 }, new() { Epoch = 2, Above = Begin + 100, GroupEnd = Begin + 100 }], "a peer");
        Assert.True(test.Ledger.Members.Counts);
        test.Restart();
        Assert.True(test.Ledger.Members.Counts);
    }

    [Fact]
    public void A_frame_that_turns_out_damaged_while_running_takes_the_copy_out_of_quorums()
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100));
        byte[] frame = test.Frame(1, Begin + 100, Begin + 200);
        test.Append(writer, frame);
        test.Ledger.Damage.FoundBadFrame(test.Ledger.Chain.RunsBetween(Begin + 100, ulong.MaxValue)[0]);
        Assert.False(test.Ledger.Members.Counts);
        test.Append(null, frame);
        Assert.True(test.Ledger.Members.Counts);
    }

    [Fact]
    public void A_truncation_takes_back_what_was_promised_above_it()
    {
        using var test = new TestLedger();
        test.Append(test.OpenWriter(1), test.Frame(1, 0, Begin + 100, Begin + 200));
        test.Ledger.MarkLog(TimeSpan.Zero);
        test.OpenWriter(2, Begin + 100, new TruncationPoint(1, 0, 0));
        Assert.True(test.Ledger.Members.Counts);
        test.Crash();
        Assert.Equal(Begin + 100, test.Ledger.Scl);
        Assert.True(test.Ledger.Members.Counts);
    }

    [Fact]
    public void Log_that_follows_a_mark_is_read_from_memory_and_from_the_disk_as_it_was_written()
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        ulong end = 0;
        var frames = new List<(LogAddress At, byte[] Bytes)>();
        for (ulong i = 1; i <= 20; i++)
        {
            byte[] frame = test.Frame(1, end, end = Begin + (100 * i));
            frames.Add((test.Append(writer, frame).At, frame));
            test.Ledger.MarkLog(TimeSpan.Zero);
        }

        byte[] buffer = [];
        foreach (var (at, bytes) in frames)
        {
            Assert.True(test.Ledger.Log.TryRead(at, ref buffer, fromMemory: true));
            Assert.Equal(bytes, buffer.AsSpan(0, at.Length).ToArray());
            Assert.Equal(bytes, test.Ledger.Log.Read(at));
        }

        test.Crash();
        Assert.Equal(end, test.Ledger.Scl);
    }

    [Fact]
    public void A_copy_that_starts_as_others_have_opened_a_new_volume_takes_its_writer()
    {
        using var test = new TestLedger();
        test.Ledger.Epochs.Truncate(new TruncationPoint(1, 0, 0), []);
        test.Append(null, test.Frame(1, 0, Begin + 100));
        Assert.Equal(Begin + 100, test.Ledger.Scl);
    }

    [Fact]
    public void A_copy_that_joins_need_not_reach_log_that_a_truncation_has_cut_since()
    {
        using var test = new TestLedger(isNew: false);
        test.Ledger.Joins.LearnedPins(2);
        Assert.False(test.Ledger.Joins.Join(2, 2, [(Begin + 300, 1)]));
        Assert.Null(test.Ledger.Joins.IsJoined()); // it does not know yet which log of epoch 1 counts
        test.Ledger.Epochs.Learn([new() { Epoch = 1 }], "a peer");
        Assert.False(test.Ledger.Joins.Join(2, 2, [(Begin + 300, 1), (Begin + 100, 1)]));
        Assert.False(test.Ledger.Joins.IsJoined());
        test.Ledger.Epochs.Learn([new() { Epoch = 1 }, new() { Epoch = 2, Above = Begin + 200, GroupEnd = Begin + 100 }], "a peer");
        test.Append(null, test.Frame(1, 0, Begin + 100));
        Assert.True(test.Ledger.Joins.IsJoined());
        test.Restart();
        Assert.True(test.Ledger.Joins.IsJoined());
    }

    [Fact]
    public void A_copy_that_joins_need_not_reach_log_of_a_peer_that_has_not_heard_of_its_truncation()
    {
        using var test = new TestLedger(isNew: false);
        test.Ledger.Joins.LearnedPins(2);
        test.Ledger.Epochs.Learn([new() { Epoch = 1 }, new() { Epoch = 2, Above = Begin + 200, GroupEnd = Begin + 100 }], "a peer");
        Assert.False(test.Ledger.Joins.Join(2, 2, [(Begin + 300, 1), (Begin + 100, 2)]));
        test.Append(null, test.Frame(1, 0, Begin + 100));
        Assert.True(test.Ledger.Joins.IsJoined());
    }

    [Fact]
    public void A_store_that_lacks_the_versions_of_a_snapshot_is_not_read_for_it()
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, 8, 16, 24, 32));
        SnapshotPin Pin(string name, ulong at) => new() { Id = name, Name = name, At = at, GroupEnd = at, CreatedUnixMs = 0 };
        var (lost, kept, later) = (test.Ledger.Pins.Put(1, Pin("lost", 16)), test.Ledger.Pins.Put(1, Pin("kept", 16)), test.Ledger.Pins.Put(1, Pin("later", 32)));
        Assert.Equal((8UL, true), (lost.RecordStart, lost.IsHeld));
        var read = test.Ledger.Horizon.BeginPinnedRead("lost");
        test.Ledger.Horizon.RequireHeld(read);

        // Another copy's store takes the place of its own, in the middle of the read.
        test.Slot.OpenRebuild().Dispose();
        test.Ledger.Store.TakeRebuilt(24, [kept, lost with { IsHeld = false }]);
        Assert.Throws<HorizonException>(() => test.Ledger.Horizon.RequireHeld(read));
        Assert.Throws<HorizonException>(() => test.Ledger.Horizon.BeginPinnedRead("lost"));
        test.Ledger.Horizon.RequireHeld(test.Ledger.Horizon.BeginPinnedRead("kept"));
        test.Ledger.Horizon.RequireHeld(test.Ledger.Horizon.BeginPinnedRead("later"));

        // Nor does it take one that only a store with older versions could serve, and what it knows outlives it.
        Assert.Throws<HorizonException>(() => test.Ledger.Pins.Put(1, Pin("old", 8)));
        test.Restart();
        Assert.Equal(["kept", "later"], test.Ledger.Pins.All.Where(p => p.Holds()).Select(p => p.Name).Order());
    }

    [Fact]
    public void No_pin_is_taken_below_a_horizon_that_was_granted_to_another_copy()
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, 8, 16, 24));
        test.Ledger.Pins.Merge([], floor: 16);
        SnapshotPin Pin(ulong at) => new() { Id = $"{at}", Name = $"{at}", At = at, GroupEnd = at, CreatedUnixMs = 0 };
        Assert.Throws<HorizonException>(() => test.Ledger.Pins.Put(1, Pin(8)));
        Assert.True(test.Ledger.Pins.Put(1, Pin(16)).IsHeld);
        Assert.Throws<EpochRefusedException>(() => test.Ledger.Pins.Put(0, Pin(24)));
        test.Ledger.Epochs.Grant(2, "newer");
        Assert.Throws<SegmentNotReadyException>(() => test.Ledger.Pins.Put(2, Pin(24)));
    }

    [Fact]
    public void Log_is_acknowledged_while_a_pin_is_made_durable_and_while_it_is_deleted()
    {
        var disk = new FaultyDisk();
        using var test = new TestLedger(disk: disk);
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100));
        var acknowledged = new List<ulong>();
        Meanwhile(disk, test, () =>
        {
            ulong scl = Begin + (100UL * (ulong)(acknowledged.Count + 1));
            test.Append(writer, test.Frame(1, scl, scl + 100));
            acknowledged.Add(scl + 100);
        });
        var pin = test.Ledger.Pins.Put(1, new SnapshotPin { Id = "one", Name = "one", At = Begin + 100, GroupEnd = Begin + 100, CreatedUnixMs = 0 });
        test.Ledger.Pins.Merge([pin.Deleted(long.MaxValue)]);
        Assert.Equal([Begin + 200, Begin + 300], acknowledged);
        Assert.Equal(Begin + 300, test.Ledger.Scl);
        disk.Syncing = null;
        test.Restart();
        Assert.False(Assert.Single(test.Ledger.Pins.All).IsInForce());
    }

    [Fact]
    public void Log_is_acknowledged_and_pages_are_read_while_old_versions_and_old_log_are_given_up()
    {
        var disk = new FaultyDisk();
        using var test = new TestLedger(copies: 1, disk: disk);
        var writer = FillTwoFiles(test);
        ulong horizon = test.Ledger.Scl;
        test.Ledger.Appends.Hear(writer, horizon, horizon, horizon);
        test.Ledger.Store.PublishApplied(test.Ledger.Store.Generation, horizon, horizon);
        Meanwhile(disk, test, () =>
        {
            test.Append(writer, test.Frame(1, test.Ledger.Scl, test.Ledger.Scl + 100));
            test.Ledger.Horizon.BeginRead(1, horizon, horizon);
            Assert.Throws<HorizonException>(() => test.Ledger.Horizon.BeginRead(1, horizon - 100, horizon - 100));
        });
        test.Ledger.Horizon.PersistHorizon();
        Assert.NotNull(test.Ledger.Trimming.BeginLogBehind(test.Ledger.Log.Finished(), horizon, _ => 0));
        Assert.Equal((horizon, horizon + 200), (test.Ledger.Positions().Horizon, test.Ledger.Scl));
    }

    [Fact]
    public void No_log_goes_when_damage_is_found_while_its_new_beginning_is_made_durable()
    {
        var disk = new FaultyDisk();
        using var test = new TestLedger(disk: disk);
        FillTwoFiles(test);
        ulong end = test.Ledger.Scl;
        Meanwhile(disk, test, () => test.Ledger.Damage.FoundBadFrame(test.Ledger.Chain.RunsBetween(0, end)[3]));
        Assert.Null(test.Ledger.Trimming.BeginLogBehind(test.Ledger.Log.Finished(), end, _ => 0));
        Assert.Equal(0UL, test.Ledger.Chain.LogStart);
        disk.Syncing = null;
        test.Restart();
        Assert.Equal(end, test.Ledger.Scl);
    }

    private static TestLedger.Writer FillTwoFiles(TestLedger test)
    {
        var writer = test.OpenWriter(1);
        while (test.Ledger.Log.Finished().Count < 2)
        {
            test.Append(writer, test.LongFrame(1, test.Ledger.Scl, Math.Max(Begin, test.Ledger.Scl) + 100));
        }

        return writer;
    }

    /// <summary>Another thread does something whenever the segment file is being made durable, and must not have to wait for that.</summary>
    private static void Meanwhile(FaultyDisk disk, TestLedger test, Action action) => disk.Syncing = folder =>
    {
        if (folder == test.Folder)
        {
            Wait.ForAsync("another thread while the segment file is synced", Task.Run(action)).GetAwaiter().GetResult();
        }
    };
}
