using Npgsql;

namespace Redoubt.Cluster.Tests.WebConsole;

/// <summary>What the console offers to copy is about what it shows, and works.</summary>
public sealed class ConsoleAdviceTests(BrowsedCluster cluster) : IClassFixture<BrowsedCluster>
{
    [Fact]
    public async Task The_overview_names_a_blocker_whose_clients_give_up_and_try_again()
    {
        var browser = await cluster.BrowserAsync();
        await browser.ShowAsync("overview");
        string uri = await Commands.UriAsync(cluster.Dir);
        await using var holder = await Commands.OpenAsync(uri);
        await using var hold = new NpgsqlCommand("SELECT pg_backend_pid(), pg_advisory_lock(1)", holder);
        object? pid = await hold.ExecuteScalarAsync();

        // Each pause is longer than the time between two samples, and no wait is long enough to count by itself.
        await using var client = await Commands.OpenAsync(uri);
        await using var retry = new NpgsqlCommand(
            """
            SET lock_timeout = '2s';
            DO $$ BEGIN LOOP
              BEGIN PERFORM pg_advisory_xact_lock(1); RETURN; EXCEPTION WHEN lock_not_available THEN PERFORM pg_sleep(2); END;
            END LOOP; END $$
            """,
            client);
        retry.CommandTimeout = 0;
        var retrying = retry.ExecuteNonQueryAsync();
        await browser.SaysAsync("#verdict", $"PID {pid} (user postgres");
        await browser.SaysAsync("#verdict", "has blocked others");
        string? sql = await browser.Page.GetByLabel("Copy SELECT pg_terminate_backend").GetAttributeAsync("data-copy");
        await cluster.SqlAsync(sql!);
        await Wait.ForAsync("the client to get the lock", retrying);
        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task The_details_of_a_deleted_branch_do_not_pass_to_another()
    {
        var browser = await cluster.BrowserAsync();
        foreach (string name in (string[])["dev", "dev-2"])
        {
            await browser.ShowAsync("branches");
            await Commands.SucceedAsync(await cluster.CopyAsync($"branch create {name} "));
        }

        // The first link names no branch, and shows the first one.
        await browser.SaysAsync(".tree", "dev-2");
        foreach (var (link, name) in ((string, string)[])[("branches", "dev"), ("branches?name=dev-2", "dev-2")])
        {
            await browser.ShowAsync(link);
            await Commands.SucceedAsync(await cluster.CopyAsync($"branch delete {name} "));
            await browser.SaysAsync("main", "It is gone");
            Assert.DoesNotContain("branch delete", await browser.Main.TextContentAsync(), StringComparison.Ordinal);
        }

        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task An_open_snapshot_stays_the_open_one_while_others_come_and_go()
    {
        var browser = await cluster.BrowserAsync();
        await cluster.RunAsync("snapshot", "create", "first");
        await browser.ShowAsync("backups");
        await browser.Page.Locator("summary", new() { HasText = "first" }).ClickAsync();
        await cluster.RunAsync("snapshot", "create", "second");
        await browser.SaysAsync("summary", "second");
        Assert.Equal(["first"], await browser.Page.Locator("details[open] strong").AllTextContentsAsync());

        await cluster.RunAsync("snapshot", "delete", "first");
        await browser.SaysAsync(".lane", "1 point");
        Assert.Equal(0, await browser.Page.Locator("details[open]").CountAsync());
        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task The_address_for_applications_connects_and_a_finger_can_copy_it()
    {
        var browser = await cluster.BrowserAsync();
        await browser.ShowAsync("overview");
        var button = browser.Page.GetByLabel("Copy postgresql://");
        Assert.Equal(1, await Commands.ExecuteAsync((await button.GetAttributeAsync("data-copy"))!, "SELECT 1"));
        await browser.SaysAsync(".facts", "Host127.0.0.1Port");

        await browser.Page.SetViewportSizeAsync(380, 800);
        var box = await button.BoundingBoxAsync();
        await browser.Page.SetViewportSizeAsync(1280, 860);
        Assert.InRange(Math.Min(box!.Height, box.Width), 44, 100);
    }

    [Theory]
    [InlineData("streamFigure({streams: [{state: 'Stopped'}]})", "0 of 1, 1 stopped")]
    [InlineData("streamFigure({streams: [{state: 'Streaming'}, {state: 'Waiting'}]})", "1 of 2, 1 waiting")]
    [InlineData("replicaFigure({members: [{role: 'primary'}]})", "None, No replica follows")]
    [InlineData("replicaFigure({members: [{role: 'replica', state: 'ready'}]})", "1 of 1, Lag not known")]
    [InlineData("replicaFigure({members: [{role: 'replica', state: 'unreachable', lagMs: 1}]})", "0 of 1, Lag not known")]
    [InlineData("recoveryWindow({archive: {}})", "Not known, Storage has not reported it")]
    public async Task A_tile_says_only_what_is_reported(string call, string said)
    {
        var browser = await cluster.BrowserAsync();
        Assert.Equal(said, await browser.Page.EvaluateAsync<string>($"async () => (await import('/pages/overview.js')).{call}.join(', ')"));
    }
}
