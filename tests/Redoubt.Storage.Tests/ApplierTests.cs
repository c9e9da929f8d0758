using System.Diagnostics;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

public sealed class ApplierTests
{
    private const ulong Begin = SegmentCore.FirstRecordLsn;

    [ThreadStatic]
    private static (ManualResetEventSlim Held, ManualResetEventSlim Go)? _hold;

    [Fact]
    public async Task A_truncation_does_not_wait_for_an_apply()
    {
        using var listener = HoldApply();
        using var test = new TestLedger();
        using var applier = test.OpenApplier();
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100, Begin + 200));
        test.Ledger.Appends.Hear(writer, Begin + 100, Begin + 100, 0);
        using var go = new ManualResetEventSlim();
        using var held = new ManualResetEventSlim();
        var applying = Task.Factory.StartNew(() =>
        {
            _hold = (held, go);
            applier.ApplySome();
            _hold = null;
        }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await Wait.UntilAsync("the apply to begin", () => held.IsSet);
        try
        {
            var truncating = Task.Run(() => test.OpenWriter(2, Begin + 100, new TruncationPoint(1, 0, 0)), TestContext.Current.CancellationToken);
            await Wait.ForAsync("the truncation", truncating);
            Assert.Equal(Begin + 100, test.Ledger.Scl);
            Assert.False(applying.IsCompleted);
        }
        finally
        {
            go.Set();
        }

        await applying;
    }

    [Fact]
    public async Task A_writer_waits_for_the_apply_but_not_for_one_that_fails()
    {
        using var test = new TestLedger();
        using var applier = test.OpenApplier();
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100, Begin + 200));
        test.Ledger.Appends.Hear(writer, Begin + 200, Begin + 200, 0);
        var session = new AppendSession(1);
        var clock = Stopwatch.StartNew();
        applier.AwaitLag(session, lag: 50, atMostMs: 200);
        Assert.InRange(clock.ElapsedMilliseconds, 190, long.MaxValue);

        // These are no records of PostgreSQL's.
        applier.ApplySome();
        Assert.NotNull(test.Ledger.Store.ApplyFailure);
        await Wait.ForAsync("the writer to go on", Task.Run(() => applier.AwaitLag(session, lag: 50, atMostMs: int.MaxValue)));
    }

    [Fact]
    public async Task What_a_read_waits_for_is_not_left_to_a_thread_that_others_go_before()
    {
        using var test = new TestLedger();
        using var applier = test.OpenApplier();
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100, Begin + 200));
        test.Ledger.Appends.Hear(writer, Begin + 200, Begin + 200, 0);
        using var stop = new CancellationTokenSource();
        var reading = applier.WaitAsync(Begin + 200, stop.Token);
        Assert.False(applier.ApplySome(inBackground: true));
        Assert.Null(test.Ledger.Store.ApplyFailure);

        // These are no records of PostgreSQL's, but it is tried.
        applier.ApplySome();
        Assert.NotNull(test.Ledger.Store.ApplyFailure);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
    }

    [Fact]
    public void What_is_said_of_a_store_that_does_not_count_any_more_is_not_heard()
    {
        using var test = new TestLedger();
        using var applier = test.OpenApplier();
        int before = test.Ledger.Store.Generation;
        test.Ledger.Store.PublishApplied(before, 50, 50);
        Assert.Equal(50UL, test.Ledger.Store.Applied);
        test.Ledger.Store.BeginNewStore();
        test.Ledger.Store.PublishApplied(before, 70, 70);
        Assert.Equal(0UL, test.Ledger.Store.Applied);

        // The applier's next turn is on the new store.
        applier.ApplySome();
        test.Ledger.Store.PublishApplied(test.Ledger.Store.Generation, 10, 10);
        Assert.Equal(10UL, test.Ledger.Store.Applied);
    }

    [Fact]
    public void A_rebuild_that_is_not_whole_never_becomes_the_store_that_counts()
    {
        using var test = new TestLedger();
        using (var partial = test.Slot.OpenRebuild())
        {
            partial.PutImage(new PageKey(new RelFileLocator(1, 2, 3), Fork.Main, 0), 100, new byte[PageRedo.PageSize]);
            partial.Flush();
        }

        test.Ledger.Store.BeginNewStore();
        using (var lease = test.Slot.Acquire())
        {
            using var rows = lease.Store.NewIterator();
            rows.SeekToFirst();
            Assert.False(rows.Valid());
        }

        test.Ledger.Store.TakeRebuilt(100, []);
        using (var lease = test.Slot.Acquire())
        {
            using var rows = lease.Store.NewIterator();
            rows.SeekToFirst();
            Assert.True(rows.Valid());
        }

        Assert.Equal((100UL, 100UL), (test.Ledger.Scl, test.Ledger.Store.Applied));
        Assert.Equal(100UL, test.Ledger.Chain.LogStart);
    }

    /// <summary>Holds the apply of the thread that asks for it, where it has taken its lock.</summary>
    private static ActivityListener HoldApply()
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == StorageTracing.Name,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => _hold is null ? ActivitySamplingResult.None : ActivitySamplingResult.AllData,
            ActivityStarted = activity =>
            {
                if (activity.OperationName == "storage.apply" && _hold is var (held, go))
                {
                    held.Set();
                    go.Wait();
                }
            },
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }
}
