using System.Globalization;
using Microsoft.Playwright;
using Npgsql;
using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.WebConsole.ShownCluster;

namespace Redoubt.Cluster.Tests.WebConsole;

/// <summary>The web console in Chromium. Its times are taken on the fair clock, which discounts a busy machine.</summary>
[Exclusive]
public sealed class ConsoleTests(ShownCluster cluster) : IClassFixture<ShownCluster>
{
    private const string Well = "All is well: shop is ready, and all 3 copies of storage are complete.";

    private string PlantedLoad => $"load?start={Utc(cluster.Times.Blocked)}&end={Utc(cluster.Times.End.AddSeconds(1))}";

    /// <summary>Every page, with as much on it as it can have.</summary>
    private string[] FullPages => [.. ConsoleBrowser.Pages.Except(["load", "history"]), PlantedLoad, $"history?xid={cluster.Xid}"];

    [Fact]
    public async Task Each_page_shows_the_cluster_in_a_second()
    {
        var browser = await cluster.BrowserAsync();
        (string Page, string Selector, string Text)[] pages =
        [
            ("overview", "#verdict", Well),
            ("topology", "[data-member='replica-0']", "Lag"),
            ("load", ".legend", "Lock"),
            ("branches", ".tree li li", "pr-12"),
            ("streams", "main", "Streaming"),
            ("backups", "main:has(.bar.good):has(.pin)", "restore --from"),
            ("history", ".transactions", cluster.Xid),
        ];
        foreach (var (page, selector, text) in pages)
        {
            await browser.ShowAsync(page);
            await browser.SaysAsync(selector, text);

            // The median of three, each from an empty document.
            List<TimeSpan> times = [];
            while (times.Count < 3)
            {
                var began = FairClock.Now;
                await browser.Page.ReloadAsync(new() { WaitUntil = WaitUntilState.Commit });
                await browser.ShownAsync(page);
                times.Add(FairClock.Now - began);
                Assert.Empty(await browser.Page.Locator(".problem").AllTextContentsAsync());
            }

            TestContext.Current.TestOutputHelper!.WriteLine($"{page}: {string.Join(", ", times)}");
            Assert.True(times.Order().ElementAt(1) <= TimeSpan.FromSeconds(1), $"{page} took {string.Join(", ", times)}");
        }

        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task A_stopped_zone_shows_within_three_seconds_with_the_command_that_starts_it()
    {
        var browser = await cluster.BrowserAsync();
        await browser.ShowAsync("topology");
        await browser.SaysAsync(".quorum", "3 of 3");
        var began = FairClock.Now;
        await Commands.DrillAsync(cluster.Dir, "stop", "zone-b");
        try
        {
            await browser.SaysAsync("[data-zone='b']", "Down");
            Assert.InRange(FairClock.Now - began, TimeSpan.Zero, TimeSpan.FromSeconds(3));
            await browser.AssertAccessibleAsync();
            await browser.ShowAsync("overview");
            await browser.SaysAsync("#verdict", "Zone b is down; shop still serves, on 2 of 3 copies of storage, with none to spare.");
            await browser.SaysAsync(".verdict code", $"./redoubt drill start zone-b --name shop --dir {cluster.Dir}");
            await browser.AssertAccessibleAsync();
        }
        finally
        {
            await Commands.DrillAsync(cluster.Dir, "start", "zone-b");
        }

        await browser.SaysAsync("#verdict", Well);
        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task The_overview_names_a_blocker_until_it_lets_go()
    {
        var browser = await cluster.BrowserAsync();
        await browser.ShowAsync("overview");
        await using var holder = new NpgsqlConnection(Commands.ConnectionString(await Commands.UriAsync(cluster.Dir)));
        await holder.OpenAsync();
        await using var hold = new NpgsqlCommand("SET application_name = holder; SELECT pg_backend_pid(), pg_advisory_lock(1)", holder);
        object? pid = await hold.ExecuteScalarAsync();
        var waiting = cluster.SqlAsync("SELECT 1 FROM pg_advisory_xact_lock(1)");
        await browser.SaysAsync("#verdict", $"for a lock: PID {pid} (user postgres, application holder, idle) has blocked others");
        await browser.SaysAsync(".verdict", $"SELECT pg_terminate_backend({pid})");
        await cluster.SqlAsync($"SELECT pg_terminate_backend({pid})");
        await waiting;
        await browser.SaysAsync("#verdict", Well);
        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task The_counters_have_charts_and_the_queries_say_what_their_calls_need()
    {
        var browser = await cluster.BrowserAsync();
        await browser.ShowAsync("load?since=900");
        await browser.SaysAsync("[data-metric='commitsPerSecond'] b", "/s");
        await browser.SaysAsync("[data-metric='cpuCores'] b", "cores");
        await browser.SaysAsync("[data-metric='cacheHitRatio'] b", "%");
        Assert.Matches("^[0-9]+$", await browser.Page.Locator("[data-metric='connections']:has(canvas) b").TextContentAsync());
        await browser.SaysAsync("main", "add pg_stat_statements to shared_preload_libraries");
        browser.AssertWellBehaved();
    }

    [Theory]
    [InlineData("{}", "None")]
    [InlineData("{history: {from: ago(24)}}", "24 h")]
    [InlineData("{archive: {from: ago(30), to: ago(1)}}", "29 h")]
    [InlineData("{history: {from: ago(24)}, archive: {from: ago(5), to: ago(1)}}", "24 h")]
    [InlineData("{history: {from: ago(24)}, archive: {from: ago(30), to: ago(1)}}", "30 h")]
    [InlineData("{history: {from: ago(24)}, archive: {from: ago(40), to: ago(38), problem: 'stalled'}}", "26 h")]
    public async Task The_recovery_window_is_what_the_archive_and_the_history_window_cover(string view, string length)
    {
        var browser = await cluster.BrowserAsync();
        Assert.Equal(length, await browser.Page.EvaluateAsync<string>($$"""
            async () => {
              const ago = hours => new Date(Date.now() - hours * 3600e3).toISOString();
              return (await import('/pages/overview.js')).recoveryWindow({{view}})[0];
            }
            """));
    }

    [Fact]
    public async Task Every_page_is_accessible_in_light_and_dark_and_fits_a_narrow_window()
    {
        var browser = await cluster.BrowserAsync();
        foreach (string page in FullPages)
        {
            await browser.ShowAsync(page);
            await browser.AssertAccessibleAsync();
            await browser.Page.SetViewportSizeAsync(380, 800);
            int width = await browser.Page.EvaluateAsync<int>("document.documentElement.scrollWidth");
            await browser.Page.SetViewportSizeAsync(1280, 860);
            Assert.True(width <= 380, $"{page} is {width} px wide");
        }

        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task Names_queries_and_values_stay_text_also_in_a_copied_command()
    {
        var browser = await cluster.BrowserAsync();
        string table = $"public.\"{Markup}\"";
        (string Page, string[] Selectors)[] places =
        [
            ($"{PlantedLoad}&by=user", [".legend", ".queries code", ".blockers strong", ".blockers code"]),
            ($"{PlantedLoad}&by=application", [".legend"]),
            ($"{PlantedLoad}&by=query", [".legend"]),
            ($"load?branch={Uri.EscapeDataString(Markup)}", ["select"]),
            ("streams", [".rows code"]),
            ($"history?xid={cluster.Xid}&table={Uri.EscapeDataString(table)}", [".transactions code", "h3", "th", "td"]),
        ];
        foreach (var (page, selectors) in places)
        {
            await browser.ShowAsync(page);
            foreach (string selector in selectors)
            {
                await browser.SaysAsync($"main {selector}", Markup);
            }

            Assert.Equal(0, await browser.Page.Locator("body script").CountAsync());
        }

        await browser.Page.GetByLabel("Copy ./redoubt history").ClickAsync();
        await browser.SaysAsync("#toast", "Copied");
        string copied = await browser.Page.EvaluateAsync<string>("navigator.clipboard.readText()");
        Assert.Equal(["./redoubt", "history", "--table", table, "--name", "shop", "--dir", cluster.Dir], await WordsAsync(copied));

        const string Odd = "a b'$HOME`id`\\!\u001b[0mé";
        string quoted = await browser.Page.EvaluateAsync<string>("async word => (await import('/lib/commands.js')).quote(word)", Odd);
        Assert.DoesNotContain(quoted, char.IsControl);
        Assert.Equal([Odd], await WordsAsync(quoted));
        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task A_dragged_or_typed_range_shows_its_own_queries_and_blocker()
    {
        var browser = await cluster.BrowserAsync();
        var (page, (blocked, released, end)) = (browser.Page, cluster.Times);
        await browser.ShowAsync(PlantedLoad);
        await browser.SaysAsync(".queries", "afterwards");

        var plot = (await page.Locator(".u-over").First.BoundingBoxAsync())!;
        float share = (float)((released.AddSeconds(-2.5) - blocked) / (end.AddSeconds(2) - blocked));
        await page.Mouse.MoveAsync(plot.X + 2, plot.Y + 50);
        await page.Mouse.DownAsync();
        await page.Mouse.MoveAsync(plot.X + (plot.Width * share), plot.Y + 50, new() { Steps = 3 });
        await page.Mouse.UpAsync();
        await browser.SaysAsync(".range-title", "Zoom in");
        await browser.SaysAsync(".blockers", "LOCK TABLE");
        await browser.SaysAsync(".blockers", "Idle in transaction");
        await browser.SaysAsync(".queries", "SELECT count(*)");
        Assert.DoesNotContain("afterwards", await browser.Main.InnerTextAsync(), StringComparison.Ordinal);

        // The inputs are in the browser's zone. The link then shows the same after a reload.
        foreach (var (name, time) in ((string, DateTimeOffset)[])[("From", released.AddSeconds(2)), ("To", end.AddSeconds(1))])
        {
            await page.GetByLabel(name, new() { Exact = true }).FocusAsync();
            await page.GetByLabel(name, new() { Exact = true }).EvaluateAsync(
                "async (input, time) => input.value = (await import('/lib/format.js')).localInput(Date.parse(time))", Utc(time));
        }

        await page.Keyboard.PressAsync("Enter");
        await browser.SaysAsync("main", "No blocker");
        await page.ReloadAsync();
        await browser.SaysAsync(".queries", "afterwards");
        await browser.SaysAsync("main", "No blocker");
        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task A_transaction_shows_its_rows_and_its_undo_sql_and_is_not_undone()
    {
        var browser = await cluster.BrowserAsync();
        await browser.ShowAsync("history");
        await browser.Page.Locator($".transactions a[href$='xid={cluster.Xid}']").PressAsync("Enter");
        await browser.SaysAsync("tbody", $"deleted1{Markup}");
        await browser.SaysAsync("tbody", "updated2before → after");
        await browser.SaysAsync("pre", "COMMIT;");
        await browser.SaysAsync(".detail .command", $"./redoubt undo {cluster.Xid} --apply --name shop");
        Assert.Equal("after", await cluster.SqlAsync($"SELECT string_agg(t.\"{Markup}\", ',') FROM \"{Markup}\" t"));

        await browser.ShowAsync("history?xid=99999999");
        await browser.SaysAsync(".detail .problem", "99999999");
        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task No_page_wakes_a_sleeping_database()
    {
        var browser = await cluster.BrowserAsync();
        await browser.ShowAsync("overview");
        await cluster.RunAsync("sleep");
        try
        {
            await browser.SaysAsync("#verdict", "All is well: shop sleeps until a client connects");
            foreach (string page in FullPages)
            {
                await browser.ShowAsync(page);
                Assert.Empty(await browser.Page.Locator(".problem").AllTextContentsAsync());
            }

            await browser.ShowAsync("backups");
            Assert.DoesNotMatch("Not known|None|Off", await browser.Main.InnerTextAsync());
            await browser.ShowAsync("overview");
            await browser.SaysAsync(".actions", (await Commands.ClusterStatusAsync(cluster.Dir)).Endpoints!.Gateway!);
            await browser.ShowAsync("load?since=300");
            await browser.SaysAsync(".legend", "Asleep");
            Assert.Equal("Sleeping", (await Commands.ClusterStatusAsync(cluster.Dir)).Phase);
        }
        finally
        {
            await Commands.ExecuteAsync((await Commands.ClusterStatusAsync(cluster.Dir)).Endpoints!.Gateway!, "SELECT");
        }

        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task A_page_without_the_token_or_without_its_console_says_so()
    {
        var browser = await cluster.BrowserAsync();
        await using var console = await ConsoleProcess.StartAsync("--dir", cluster.Dir);
        await using var context = await browser.Page.Context.Browser!.NewContextAsync();
        var tab = await context.NewPageAsync();
        tab.SetDefaultTimeout((float)Wait.Patience.TotalMilliseconds);
        await tab.GotoAsync(console.Url.Split('#')[0]);
        await tab.GetByText("The console is locked").WaitForAsync();

        await tab.GotoAsync(console.Url);
        await tab.GetByText(Well).WaitForAsync();
        Assert.DoesNotContain("token", tab.Url, StringComparison.Ordinal);

        await console.StopAsync();
        await tab.GetByText("Run the console again").WaitForAsync();
        Assert.Equal("The state of shop is not known.", await tab.Locator("#verdict").TextContentAsync());
    }

    private static string Utc(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    /// <summary>What a shell makes of a command line.</summary>
    private static async Task<string[]> WordsAsync(string line) =>
        (await Tool.RunAsync("bash", ["-c", $"printf '%s\\n' {line}"])).Output.TrimEnd('\n').Split('\n');
}
