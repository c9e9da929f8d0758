namespace Redoubt.Cluster.Tests.WebConsole;

/// <summary>The console while storage, the archive or a stream's broker is away.</summary>
public sealed class ConsoleOutageTests
{
    private const string Well = "All is well", Unknown = "Not known";

    [Fact]
    public async Task A_lost_quorum_shows_while_it_lasts_and_what_storage_cannot_say_is_not_known()
    {
        await using var cluster = new BrowsedCluster { Copies = 3, Options = ["--replicas", "1"] };
        var browser = await cluster.BrowserAsync();
        await cluster.RunAsync("snapshot", "create", "nightly");
        await browser.SaysAsync(".actions", (await Commands.ClusterStatusAsync(cluster.Dir)).Endpoints!.Ro!);
        await browser.ShowAsync("topology");
        await browser.SaysAsync("main", "switchover");

        await Commands.DrillAsync(cluster.Dir, "stop", "zone-a");
        await Commands.DrillAsync(cluster.Dir, "stop", "zone-b");
        await browser.SaysAsync(".member:has-text('primary') .badge", "Isolated");
        string topology = await browser.Main.InnerTextAsync();
        Assert.DoesNotContain("0/0", topology, StringComparison.Ordinal);
        Assert.DoesNotContain("switchover", topology, StringComparison.Ordinal);

        await browser.ShowAsync("backups");
        Assert.Equal(["Off", Unknown, Unknown], await LanesAsync(browser));
        await browser.AssertAccessibleAsync();
        await browser.ShowAsync("overview");
        await browser.SaysAsync(".critical #verdict", "shop cannot commit: 1 of 3 copies");
        await Commands.SucceedAsync(await cluster.CopyAsync("drill start"));
        await browser.SaysAsync(".verdict", "still serves, on 2 of 3 copies");

        await Commands.StopAsync(cluster.Dir);
        await browser.SaysAsync("#verdict", "shop is stopped");
        Assert.Equal([Unknown, Unknown, Unknown, "None"], await browser.Page.Locator(".tile .figure").AllTextContentsAsync());
        await browser.ShowAsync("backups");
        Assert.Equal(["Off", Unknown, Unknown], await LanesAsync(browser));
        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task The_end_of_the_slider_restores_the_newest_commit_from_S3_and_a_store_that_is_down_is_named_without_a_key()
    {
        ConsoleBrowser.SkipWithoutChromium();
        await using var server = await S3Server.StartAsync();
        await using var cluster = new BrowsedCluster { Options = ["--archive", server.Url("shop")] };
        var browser = await cluster.BrowserAsync();
        await Archives.BegunAsync(cluster.Dir);
        await browser.ShowAsync("backups");
        await browser.SaysAsync(".badge", "Restorable");

        // The slider needs a whole second within the window.
        await cluster.SqlAsync("CREATE TABLE t AS SELECT 0 AS i FROM pg_sleep(1)");
        await cluster.SqlAsync("UPDATE t SET i = 1");
        await Archives.CaughtUpAsync(cluster.Dir);
        var slider = browser.Page.Locator("input[type='range']");
        await slider.PressAsync("Home");
        Assert.Contains("--to-time", await cluster.CopyAsync("restore"));
        await slider.PressAsync("End");
        string[] restore = await cluster.CopyAsync("restore");
        await Commands.SucceedAsync([.. restore, "--as-dir", cluster.Clusters.Dir("rescued"), "--port", Commands.FreePort()]);
        Assert.Equal("1", await cluster.Clusters.SqlAsync("rescued", "SELECT i FROM t"));

        await Commands.DrillAsync(cluster.Dir, "archive", "down");
        await cluster.SqlAsync("UPDATE t SET i = 2");
        await browser.ShowAsync("overview");
        await browser.SaysAsync(".verdict", "Backups are at risk: nobody answers");
        Assert.DoesNotContain("/log/", await browser.Main.InnerTextAsync(), StringComparison.Ordinal);

        // Only a copy that writes the archive reports its window.
        await Commands.DrillAsync(cluster.Dir, "stop", "zone-a");
        await browser.ShowAsync("backups");
        await browser.SaysAsync(".lane", $"Archive{Unknown}");
        Assert.Equal([Unknown, Unknown], (await LanesAsync(browser)).Take(2));
        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task A_stream_to_Kafka_shows_its_destination_and_does_not_pass_for_streaming_once_it_is_down()
    {
        ConsoleBrowser.SkipWithoutChromium();
        await using var kafka = await MockKafka.StartAsync();
        await using var cluster = new BrowsedCluster();
        var browser = await cluster.BrowserAsync();
        await cluster.SqlAsync("CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders VALUES (1)");
        await cluster.RunAsync("stream", "create", "orders", "--to", $"kafka://{kafka.Address}/shop");
        await browser.SaysAsync(".tile", "Change streams1 of 1Streaming");
        await browser.SaysAsync("#verdict", Well);
        await browser.ShowAsync("streams");
        await browser.SaysAsync(".facts", $"kafka://{kafka.Address}/shop");
        await browser.SaysAsync(".rows li", "public.ordersStreaming");

        await Commands.StopAsync(cluster.Dir);
        await browser.SaysAsync(".facts", $"Lag{Unknown}");
        await browser.ShowAsync("overview");
        await browser.SaysAsync(".tile", "Change streams0 of 11 down");
        browser.AssertWellBehaved();
    }

    /// <summary>What the recovery window says about the archive, the history window and the snapshots.</summary>
    private static Task<IReadOnlyList<string>> LanesAsync(ConsoleBrowser browser) => browser.Page.Locator(".lane p").AllTextContentsAsync();
}
