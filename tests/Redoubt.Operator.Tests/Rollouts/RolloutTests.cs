using System.Globalization;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Rollouts;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Rollouts;

/// <summary>An upgrade of the operator on a real API server.</summary>
[Full]
public sealed class RolloutTests : IAsyncLifetime
{
    private static readonly OperatorOptions Next = RolloutWorld.Release(OperatorHarness.Options, 2);
    private OperatorHarness _harness = null!;

    public async ValueTask InitializeAsync() => _harness = await OperatorHarness.StartAsync();

    public ValueTask DisposeAsync() => _harness.DisposeAsync();

    [Fact]
    public async Task An_operator_upgrade_waits_for_its_window_and_a_repair_does_not()
    {
        var later = _harness.Clock.GetUtcNow().AddHours(3);
        var opening = later.AddTicks(-(later.Ticks % TimeSpan.TicksPerMinute));
        string schedule = opening.ToOffset(TimeSpan.FromHours(9)).ToString("m H '* * *'", CultureInfo.InvariantCulture);
        string window = $"{{schedule: '{schedule}', duration: 1h, timeZone: Asia/Tokyo}}";
        _harness.Apply("{storage: {copies: 3}, maintenance: {window: " + window + "}}");
        await _harness.ReadyAsync();
        var pods = Uids();
        await RestartOperatorAsync();
        await ReasonAsync("demo", RolloutReasons.AwaitingWindow);
        await _harness.ObserveAsync(TimeSpan.FromSeconds(2));
        await _harness.ReadyAsync();
        Assert.Equal(pods, Uids());
        Assert.Equal(opening.UtcDateTime, Rollout("demo")!.NotBefore?.ToUniversalTime());
        Assert.Null(_harness.Condition(ConditionTypes.Reconciling));

        _harness.Node.Kill("demo-compute-1", 137);
        _harness.Registry.Delete(BuiltInTypes.Pods, "default", "demo-storage-1", new DeleteOptions(0, null));
        await _harness.UntilAsync(() => Uids().Except(pods).Count() == 2, () => "two new pods");
        await _harness.ReadyAsync();
        Assert.Equal(["redoubt-compute:1-pg17", "redoubt:1"], Images("demo"));

        _harness.Clock.Skip(opening - _harness.Clock.GetUtcNow());
        await UpgradedAsync("demo");
        Assert.Null(_harness.Condition(ConditionTypes.RolloutPending));
    }

    [Fact]
    public async Task Clusters_take_turns_across_a_restart_and_a_failed_one_holds_up_the_other_until_it_is_paused()
    {
        string[] names = ["one", "two"];
        foreach (string name in names)
        {
            _harness.Apply("{storage: {copies: 3}}", name);
            await _harness.ReadyAsync(name);
        }

        _harness.Node.BrokenImages[Next.StorageImage] = true;
        await RestartOperatorAsync();
        await _harness.UntilAsync(() => names.Any(name => Images(name).Contains(Next.StorageImage)), () => "a rollout");
        string first = names.Single(name => Rollout(name)?.Phase == RolloutStatus.Rolling);
        string second = names.Single(name => name != first);
        await RestartOperatorAsync();
        await _harness.ReplanAsync(clusters: 2);
        await ReasonAsync(second, RolloutReasons.AwaitingTurn);

        _harness.Clock.Skip(RolloutPolicy.StallTimeout);
        await ReasonAsync(first, RolloutReasons.Failed);
        await _harness.UntilAsync(() => Rollout(second)!.Message!.Contains("has failed", StringComparison.Ordinal), () => "the reason");
        Assert.DoesNotContain(Next.StorageImage, Images(second));

        _harness.Node.BrokenImages.Clear();
        _harness.Apply("{storage: {copies: 3}, paused: true}", first);
        await UpgradedAsync(second);
    }

    [Fact]
    public async Task The_plugin_shows_and_approves_what_is_pending()
    {
        using var plugin = await PluginRunner.OfAsync(_harness);
        _harness.Apply("{storage: {copies: 1}, maintenance: {approval: Required, window: {schedule: '0 0 29 2 *', duration: 1m}}}");
        await _harness.ReadyAsync();
        await RestartOperatorAsync();
        await ReasonAsync("demo", RolloutReasons.AwaitingApproval);
        Assert.Contains(
            "(storage image redoubt:2, compute image redoubt-compute:2-pg17) waits for an approval. "
            + "To approve it: kubectl redoubt approve demo -n default\nPods to replace: demo-compute-1, demo-storage-0",
            await plugin.RunAsync(0, "status", "demo"), StringComparison.Ordinal);
        Assert.Contains("waits for the maintenance window", await plugin.RunAsync(0, "approve", "demo"), StringComparison.Ordinal);
        Assert.Contains("Approved r-", await plugin.RunAsync(0, "approve", "demo", "--now"), StringComparison.Ordinal);
        await UpgradedAsync("demo");
    }

    [Fact]
    public void A_malformed_window_is_refused_with_an_example()
    {
        foreach (string kind in (string[])["DatabaseCluster", "StoragePool"])
        {
            Assert.Null(RefusalOf("schedule: '@weekly', duration: 90min, timeZone: America/Argentina/Buenos_Aires"));
            Assert.Contains("0 3 * * SUN", RefusalOf("schedule: Sunday, duration: 1h"), StringComparison.Ordinal);
            Assert.Contains("90min or 2h", RefusalOf("schedule: '@daily', duration: 0h"), StringComparison.Ordinal);
            Assert.Contains("Europe/Berlin", RefusalOf("schedule: '@daily', duration: 1h, timeZone: '+01:00'"), StringComparison.Ordinal);

            string? RefusalOf(string window) => _harness.Registry.RefusalOf(
                $"apiVersion: redoubt.dev/v1alpha1\nkind: {kind}\nmetadata: {{name: x}}\nspec:\n  maintenance:\n    window: {{{window}}}");
        }
    }

    private RolloutStatus? Rollout(string name) => _harness.Cluster(name)!.Status!.Rollout;

    private List<string?> Uids() => [.. _harness.Registry.List(BuiltInTypes.Pods, "default").Select(pod => pod.Uid())];

    private List<string> Images(string cluster) =>
    [
        .. _harness.Registry.List(BuiltInTypes.Pods, "default").Where(pod => pod.Text("metadata", "labels", Names.ClusterLabel) == cluster)
            .Select(pod => pod.Objects("spec", "containers").First().Text("image")!).Distinct().Order(StringComparer.Ordinal),
    ];

    private async Task RestartOperatorAsync()
    {
        await _harness.StopOperatorAsync();
        _harness.StartOperator(Next);
    }

    private Task ReasonAsync(string name, string reason) =>
        _harness.UntilAsync(() => Rollout(name)?.Reason == reason, () => $"{reason}, now: {Rollout(name)}");

    private async Task UpgradedAsync(string name)
    {
        await _harness.UntilAsync(() => Rollout(name) is null, () => $"the end of {Rollout(name)}");
        await _harness.UntilAsync(
            () => Images(name) is ["redoubt-compute:2-pg17", "redoubt:2"], () => $"new images, now: {string.Join(' ', Images(name))}");
    }
}
