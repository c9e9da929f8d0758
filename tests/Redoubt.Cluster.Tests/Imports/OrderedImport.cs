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
        var report = await UntilAsync(phase, r => r.Phase == phase || r.Refusal is not null || r.Phase == ImportPhases.Failed);
        Assert.True(report.Refusal is null && report.Phase == phase, report.Refusal ?? report.Problem);
        return report;
    }

    /// <summary>Asks for a cutover that must be refused; the result is why.</summary>
    public async Task<string> RefusalAsync(ImportGoal goal = ImportGoal.Cutover)
    {
        Ask(goal);
        var report = await UntilAsync(
            "a refusal", r => r.Refusal is not null || r.IsSettled || (goal, r.Phase) is (ImportGoal.Cutover, ImportPhases.Reversing));
        return report.Refusal ?? throw new InvalidOperationException("The cutover has succeeded.");
    }

    /// <summary>Runs a check, and returns what blocks.</summary>
    public async Task<List<ImportFinding>> ObstaclesAsync()
    {
        Ask(ImportGoal.Check);
        var report = await UntilAsync("the check", r => r.IsSettled);
        Assert.True(report.Findings is not null, report.Refusal);
        return [.. report.Findings.Where(finding => finding.Blocks)];
    }

    /// <summary>Adds names for the next request.</summary>
    public void Skip(params IEnumerable<string?> names) => Order = Order with { Skip = [.. Order.Skip ?? [], .. names.OfType<string>()] };

    public Task<ImportReport> WarningAsync(string words) =>
        UntilAsync(words, r => r.Warnings?.Any(warning => warning.Contains(words, StringComparison.Ordinal)) == true);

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
