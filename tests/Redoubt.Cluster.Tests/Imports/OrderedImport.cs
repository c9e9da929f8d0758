using System.Text.Json;
using Redoubt.Control.Imports;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>Gives orders as a platform does, and waits for their answers.</summary>
internal abstract class OrderedImport
{
    private ImportReport? _last;

    public ImportOrder Order { get; private set; } = new() { Id = "first" };

    public Task<ImportReport> FollowAsync() => ReachAsync(ImportGoal.Follow, ImportPhases.Following);

    /// <summary>Fails when it is refused.</summary>
    public async Task<ImportReport> ReachAsync(ImportGoal goal, string phase)
    {
        Ask(goal);
        var report = await UntilAsync(phase, r => r.Phase == phase || r.Refusal is not null);
        Assert.True(report.Refusal is null, report.Refusal);
        return report;
    }

    /// <summary>Asks for a cutover that must be refused; the result is why.</summary>
    public async Task<string> RefusalAsync()
    {
        Ask(ImportGoal.Cutover);
        var report = await UntilAsync(
            "a refusal", r => r.Refusal is not null || r.Phase is ImportPhases.Complete or ImportPhases.Reversing);
        return report.Refusal ?? throw new InvalidOperationException("The cutover has succeeded.");
    }

    public async Task<ImportVerification> VerifyAsync()
    {
        Change(order => order with { VerifyRequest = Guid.NewGuid().ToString() });
        return (await UntilAsync("the verification", r => r.Verification?.Request == Order.VerifyRequest)).Verification!;
    }

    /// <summary>A verification that could not be done has no differences either.</summary>
    public async Task AssertEqualAsync()
    {
        var verification = await VerifyAsync();
        Assert.Equal((null, ""), (verification.Problem, string.Concat(verification.Differences)));
    }

    public void Ask(ImportGoal goal) => Change(order => order with { Goal = goal, Request = Guid.NewGuid().ToString() });

    public void Change(Func<ImportOrder, ImportOrder> change) => Give(Order = change(Order));

    public async Task<ImportReport> UntilAsync(string what, Func<ImportReport, bool> done) => (await Wait.ForAsync(
        what,
        async () => _last = await ReadAsync(),
        report => report is not null && (report.Id, report.Request) == (Order.Id, Order.Request) && done(report),
        report => (report?.Phase, report?.BytesCopied),
        describe: () => Task.FromResult(JsonSerializer.Serialize(_last, ImportJson.Default.ImportReport))))!;

    protected abstract void Give(ImportOrder order);

    protected abstract Task<ImportReport?> ReadAsync();
}
