using Microsoft.Win32.SafeHandles;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;

namespace Redoubt.Storage.Tests;

/// <summary>What a copy must not believe: failed syncs, stale members, truncations below durable log, frames that it has refused.</summary>
public sealed class LedgerSafetyTests
{
    private const ulong Begin = SegmentCore.FirstRecordLsn;

    [Fact]
    public void A_failed_fsync_is_an_error()
    {
        using var file = new RealFile(new SafeFileHandle(int.MaxValue, ownsHandle: false));
        Assert.Throws<IOException>(file.Sync);
    }

    [Fact]
    public void A_disk_that_has_not_joined_takes_no_stream_whatever_epoch_it_has_learned()
    {
        using var test = new TestLedger(isNew: false);
        test.Ledger.Epochs.Learn([new Truncation { Epoch = 1 }], "a peer");
        Assert.Throws<SegmentNotReadyException>(() => test.Ledger.Appends.Enter(new TestLedger.Writer(1)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_earlier_truncation_below_durable_log_is_refused_and_empties_nothing(bool isFromPeer)
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100, Begin + 200));
        test.Ledger.Appends.Hear(writer, Begin + 200, Begin + 200, 0);
        TruncationPoint[] history = [new(1, 0, 0), new(2, Begin + 100, Begin + 100), new(3, Begin + 300, Begin + 300)];
        Truncation[] told = [.. history.Select(p => new Truncation { Epoch = p.Epoch, Above = p.Above, GroupEnd = p.GroupEnd })];
        Action tell = isFromPeer
            ? () => test.Ledger.Epochs.Learn(told, "a peer")
            : () => test.Ledger.Epochs.Truncate(history[^1], history[..^1]);
        Assert.Throws<ChainException>(tell);
        Assert.Equal(Begin + 200, test.Ledger.Scl);
    }

    [Fact]
    public void The_pages_of_a_voided_import_go_with_the_write_that_records_the_truncation()
    {
        var disk = new FaultyDisk();
        using var test = new TestLedger(disk: disk);
        test.Append(test.OpenWriter(1), test.Frame(1, 0, 16));
        int generation = test.Ledger.Store.Generation;
        test.Ledger.Store.PublishApplied(generation, 16, 16);
        test.Ledger.Epochs.Grant(2, "test");

        // Only the first write of the segment file gets through.
        disk.Syncing = folder => disk.Failure = folder == test.Folder ? "the process dies" : disk.Failure;
        _ = Record.Exception(() => test.Ledger.Epochs.Truncate(new TruncationPoint(2, 0, 0), [new TruncationPoint(1, 0, 0)]));
        (disk.Syncing, disk.Failure) = (null, null);
        test.Restart();
        Assert.True(test.Ledger.Epochs.IsSettled);
        Assert.NotEqual(generation, test.Ledger.Store.Generation);
    }

    [Fact]
    public void A_refused_frame_does_not_come_back_behind_a_gap()
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        var first = test.Append(writer, test.Frame(1, 0, Begin + 100));
        test.Append(writer, test.Frame(1, Begin + 100, Begin + 200));
        Assert.IsType<ChainException>(test.Append(null, test.Frame(1, Begin + 199, Begin + 900)).Refusal);

        test.Restart(() => test.Spoil(first.At, 20, 0xFF, 0xFF));
        Assert.Equal(Begin + 200, test.Ledger.State().Held);
    }

    [Fact]
    public void A_start_makes_the_names_of_the_log_files_that_it_finds_durable()
    {
        var disk = new FaultyDisk();
        using var test = new TestLedger(disk: disk);
        test.Append(test.OpenWriter(1), test.Frame(1, 0, Begin + 100));
        int starter = Environment.CurrentManagedThreadId;
        bool isSynced = false;

        // The next log file is prepared on another thread, which syncs the folder too, but perhaps after the first acknowledgement.
        test.Restart(() => disk.Syncing = folder => isSynced |= folder == test.LogFolder && Environment.CurrentManagedThreadId == starter);
        Assert.True(isSynced);
    }

    [Fact]
    public void A_removed_log_file_that_is_kept_as_a_spare_is_no_log_at_the_next_start()
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        ulong end = 0, first = test.Append(writer, test.LongFrame(1, end, end = Begin + 100)).At.File;
        while (test.Append(writer, test.LongFrame(1, end, end += 100)).At.File == first)
        {
        }

        test.Ledger.Log.RemoveUpTo(first, spares: 8);
        Assert.False(File.Exists(Path.Combine(test.LogFolder, LogFile.NameOf(first))));
    }

    [Fact]
    public void The_removal_of_an_index_is_durable_before_a_frame_that_it_names_is_covered()
    {
        var disk = new FaultyDisk();
        using var test = new TestLedger(disk: disk);
        var frame = test.Append(test.OpenWriter(1), test.Frame(1, 0, Begin + 100));
        string path = test.Ledger.Log.PathOf(frame.At.File);
        int envelope = frame.At.Offset - LogEnvelope.Length;
        byte[] before = Envelope();
        bool isSyncedBefore = false;
        disk.Syncing = folder => isSyncedBefore |= folder == test.LogFolder && before.SequenceEqual(Envelope());

        test.Ledger.Log.Fill(new LogDamage(path, envelope, LogEnvelope.Footprint(frame.At.Length)));
        Assert.NotEqual(before, Envelope());
        Assert.True(isSyncedBefore);

        byte[] Envelope()
        {
            byte[] bytes = new byte[LogEnvelope.Length];
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            RandomAccess.Read(file, bytes, envelope);
            return bytes;
        }
    }
}
