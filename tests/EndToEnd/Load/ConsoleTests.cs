using System.Text.Json;
using k8s;
using k8s.Models;
using Npgsql;
using Redoubt.Control.Load;

namespace Redoubt.EndToEnd.Load;

/// <summary><c>kubectl redoubt load</c>, and Chromium on <c>kubectl redoubt console</c>, against real pods.</summary>
public sealed class ConsoleTests(InstalledFixture installed)
{
    private const string Markup = "<script>alert(1)</script>";

    private Target Target => installed.Target;

    [Fact]
    public async Task Load_names_a_blocker_and_the_console_shows_every_page_and_a_stopped_zone_and_leaves_no_pod()
    {
        ConsoleBrowser.SkipWithoutChromium();
        var shop = new Database(Target, $"{installed.Namespace}-console", "shop");
        await Target.MakeNamespaceAsync(shop.Namespace);
        await shop.ApplyAsync("""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: shop}
            spec: {history: {window: 1h}, monitoring: {loadHistory: 24h}, storage: {copies: 3, size: 1Gi}, deletionPolicy: Delete}
            """);
        await shop.IsWholeAsync();
        await shop.SqlAsync($"""CREATE TABLE "{Markup}" (id int PRIMARY KEY, name text); INSERT INTO "{Markup}" VALUES (1, 'ada')""");
        await BlockAsync(shop);
        string drawn = await shop.PluginAsync("load", "shop", "--since", "5m");
        Assert.Contains("idle in transaction", drawn);
        Assert.DoesNotContain("secret", drawn);

        string plugin = Path.Combine(AppContext.BaseDirectory, "kubectl-redoubt.dll");
        await using var console = await PluginConsole.StartAsync(
            "env", [$"KUBECTL={await Tool.KubectlAsync()}", "dotnet", plugin, "--kubeconfig", Target.Kubeconfig, "-n", shop.Namespace]);
        await using var browser = await ConsoleBrowser.OpenAsync(console.Url);
        await browser.SaysAsync("main", "All is well");
        foreach (string page in ConsoleBrowser.Pages)
        {
            await browser.ShowAsync(page);
            await browser.AssertAccessibleAsync();
        }

        await browser.SaysAsync("main", Markup);
        string pod = Assert.Single(await HistoryPodsAsync(shop)).Name();
        await ShowEachWithinASecondAsync(browser);
        Assert.Equal(pod, Assert.Single(await HistoryPodsAsync(shop)).Name());

        // Paused, so that the operator does not bring the zone back.
        await shop.PatchAsync("""{"paused": true}""");
        await browser.ShowAsync("overview");
        await browser.SaysAsync("main", "paused");
        var copy = (await shop.PodsAsync("storage"))[^1];
        await Target.Client.DeleteNamespacedPodAsync(copy.Name(), shop.Namespace);
        var began = FairClock.Now;
        await browser.SaysAsync("main", "on 2 of 3 copies");
        Assert.InRange((FairClock.Now - began).TotalSeconds, 0, 3);
        await browser.ShowAsync("load");
        await browser.SaysAsync("main .blockers", "Idle in transaction");
        await browser.SaysAsync("main", Markup);
        browser.AssertWellBehaved();

        Assert.Equal(0, await console.StopAsync());
        Assert.All(await HistoryPodsAsync(shop), left => Assert.NotNull(left.Metadata.DeletionTimestamp));
        await shop.PatchAsync("""{"paused": false}""");
        await shop.DeleteNamespaceAsync();
    }

    /// <summary>The best of three on the fair clock, because other tests share the CPU.</summary>
    private static async Task ShowEachWithinASecondAsync(ConsoleBrowser browser)
    {
        var best = ConsoleBrowser.Pages.ToDictionary(page => page, _ => double.MaxValue);
        for (int round = 0; round < 3 && best.Values.Max() > 1; round++)
        {
            foreach (string page in ConsoleBrowser.Pages)
            {
                var began = FairClock.Now;
                await browser.ShowAsync(page);
                best[page] = Math.Min(best[page], (FairClock.Now - began).TotalSeconds);
            }
        }

        Assert.All(best, page => Assert.InRange(page.Value, 0, 1));
    }

    /// <summary>Keeps an update waiting for a row until the load history has seen it.</summary>
    private static async Task BlockAsync(Database shop)
    {
        await using var holder = await shop.ConnectPatientlyAsync();
        await using var locking = new NpgsqlCommand($"""BEGIN; UPDATE "{Markup}" SET name = 'secret'""", holder);
        await locking.ExecuteNonQueryAsync();
        await using var waiter = await shop.ConnectPatientlyAsync();
        await using var update = new NpgsqlCommand($"""UPDATE "{Markup}" SET name = 'secret' WHERE id = 1""", waiter);
        update.CommandTimeout = 0;
        var waiting = update.ExecuteNonQueryAsync();
        try
        {
            await shop.UntilAsync("the blocker to be recorded", async () =>
                JsonSerializer.Deserialize(await shop.PluginAsync("load", "shop", "-o", "json"), LoadJson.Default.LoadReport)!
                    .Blockers.Any(blocker => blocker.Pid == holder.ProcessID));
        }
        finally
        {
            await holder.CloseAsync();
            await waiting;
        }
    }

    private async Task<IList<V1Pod>> HistoryPodsAsync(Database shop) =>
        (await Target.Client.ListNamespacedPodAsync(shop.Namespace, labelSelector: "redoubt.dev/history-of=shop")).Items;
}
