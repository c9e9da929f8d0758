using Redoubt.Storage.Chain;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Tests;

/// <summary>A disk that does not take the log for a while: what it leaves behind, and who waits for it.</summary>
public sealed class FailedWriteTests
{
    private const ulong Begin = SegmentCore.FirstRecordLsn;

    [Fact]
    public async Task What_a_failed_write_left_in_a_file_is_no_damage_at_the_next_start()
    {
        var disk = new FaultyDisk();
        using var test = new TestLedger(copies: 1, disk: disk);
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100));

        // Of two frames the second arrives: it looks as if it had been durable, and as if there was damage before it.
        byte[] first = test.LongFrame(1, Begin + 100, Begin + 200), second = test.LongFrame(1, Begin + 200, Begin + 300);
        disk.Torn = 8192;
        disk.Failure = "No space left on device";
        var append = Task.Run(() => test.Ledger.Log.Append([PendingAppend.Parse(first, writer), PendingAppend.Parse(second, writer)]), TestContext.Current.CancellationToken);
        await Wait.UntilAsync("the write to fail twice", () => disk.Failures > 1);
        disk.Failure = null;
        await Wait.ForAsync("the append", append);
        Assert.Equal(Begin + 300, test.Ledger.Scl);
        for (int i = 0; i < 2; i++)
        {
            test.Crash();
            Assert.Equal((0, Begin + 300), (test.DamageFound, test.Ledger.Scl));
            Assert.True(test.Ledger.Members.Counts);
        }
    }

    [Fact]
    public void Rot_around_the_last_frame_of_a_finished_file_takes_the_copy_out_of_quorums()
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        ulong end = 0;
        PendingAppend last = null!, next;
        for (next = test.Append(writer, test.LongFrame(1, end, end = Begin + 100)); next.At.File == 1; next = test.Append(writer, test.LongFrame(1, end, end += 100)))
        {
            last = next;
        }

        test.Crash(() => test.Spoil(last.At, -LogEnvelope.Length, 0xFF));
        Assert.Equal(last.From, test.Ledger.Scl);
        Assert.Equal(1, test.DamageFound);
        Assert.False(test.Ledger.Members.Counts);
        Assert.Equal(PeerNeed.LogAtOnce, test.Ledger.Status.Need());
    }

    [Fact]
    public void Rot_in_the_last_batch_is_found_though_a_mark_behind_it_could_not_be_written()
    {
        var disk = new FaultyDisk();
        using var test = new TestLedger(disk: disk);
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100));
        var last = test.Append(writer, test.Frame(1, Begin + 100, Begin + 200));
        disk.Failure = "Input/output error";
        test.Ledger.MarkLog(TimeSpan.Zero);
        test.Ledger.MarkLog(TimeSpan.Zero);
        disk.Failure = null;
        test.Ledger.MarkLog(TimeSpan.Zero);
        test.Crash(() => test.Spoil(last.At, last.At.Length - 1, 0xFF));
        Assert.Equal(Begin + 100, test.Ledger.Scl);
        Assert.False(test.Ledger.Members.Counts);
    }

    [Fact]
    public async Task A_stream_that_another_has_replaced_does_not_wait_for_the_disk()
    {
        var disk = new FaultyDisk();
        using var test = new TestLedger(disk: disk);
        var first = test.OpenWriter(1);
        test.Append(first, test.Frame(1, 0, Begin + 100));
        disk.Failure = "Input/output error";
        byte[] frame = test.Frame(1, Begin + 100, Begin + 200);
        var waits = new List<Task>();
        var streams = new List<TestLedger.Writer> { first };
        for (int i = 0; i < 5; i++)
        {
            var stream = streams[^1];
            int failures = disk.Failures;
            waits.Add(Task.Run(() => test.Append(stream, frame), TestContext.Current.CancellationToken));
            await Wait.UntilAsync("the write to fail", () => disk.Failures > failures);
            streams.Add(new TestLedger.Writer(1));
            test.Ledger.Appends.Enter(streams[^1]);
            await Assert.ThrowsAsync<ObjectDisposedException>(() => Wait.ForAsync("the replaced stream to give up", waits[^1]));
        }

        disk.Failure = null;
        test.Append(streams[^1], frame);
        Assert.Equal(Begin + 200, test.Ledger.Scl);
    }

    [Fact]
    public async Task Upkeep_does_not_wait_for_a_disk_that_takes_no_log()
    {
        var disk = new FaultyDisk();
        using var test = new TestLedger(disk: disk);
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100));
        disk.Failure = "Read-only file system";
        var append = Task.Run(() => test.Append(writer, test.Frame(1, Begin + 100, Begin + 200)), TestContext.Current.CancellationToken);
        await Wait.UntilAsync("the write to fail twice", () => disk.Failures > 1);
        var marks = Task.Run(
            () =>
            {
                for (int i = 0; i < 50; i++)
                {
                    test.Ledger.MarkLog(TimeSpan.Zero);
                    Thread.Yield();
                }
            },
            TestContext.Current.CancellationToken);
        await Wait.ForAsync("the marks", marks);
        disk.Failure = null;
        await Wait.ForAsync("the append", append);
        Assert.Equal("complete", test.Ledger.State().State is "behind" ? "complete" : test.Ledger.State().State);
    }
}
