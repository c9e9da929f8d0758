using Redoubt.Storage.Chain;
using Redoubt.Storage.Pacing;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Tests.Hosting;

namespace Redoubt.Storage.Tests;

public sealed class TakeoverTests
{
    private const ulong Begin = SegmentCore.FirstRecordLsn;

    [Fact]
    public void Log_waits_during_a_takeover_until_there_is_so_much_that_the_writer_would()
    {
        using var test = new TestLedger();
        var budget = WorkBudgetTests.Busy(new WorkBudget(test.Context.Options, new StoppedTime(), WorkBudgetTests.Space(freeMib: 300)));
        var options = test.Context.Options;
        var context = test.Context with { Options = options with { Tenant = options.Tenant with { Index = 1 } }, Budget = budget };
        using var applier = new Applier(context, test.Ledger, test.Slot, () => { });
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100));
        test.Ledger.Appends.Hear(writer, Begin + 100, Begin + 100, 0);
        budget.ExpectWriter();
        applier.AwaitLag(new AppendSession(1), test.Ledger.Store.ApplyLag - 1, atMostMs: 1);
        applier.ApplySome(inBackground: true);
        Assert.Null(test.Ledger.Store.ApplyFailure);

        // This is no record of PostgreSQL's, but now it is tried.
        applier.AwaitLag(new AppendSession(1), test.Ledger.Store.ApplyLag / 3, atMostMs: 1);
        applier.ApplySome(inBackground: true);
        Assert.NotNull(test.Ledger.Store.ApplyFailure);
    }
}
