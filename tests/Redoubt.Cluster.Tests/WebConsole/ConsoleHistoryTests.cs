using System.Globalization;
using Microsoft.Playwright;

namespace Redoubt.Cluster.Tests.WebConsole;

/// <summary>The console's list of transactions, and what it says about undoing one.</summary>
public sealed class ConsoleHistoryTests(BrowsedCluster cluster) : IClassFixture<BrowsedCluster>
{
    [Fact]
    public async Task A_conflict_in_another_column_leads_to_a_command_that_works_and_the_list_marks_the_undo()
    {
        var browser = await cluster.BrowserAsync();
        await cluster.SqlAsync("CREATE TABLE prices (id int PRIMARY KEY, price int, name text); INSERT INTO prices VALUES (1, 10, 'a')");
        string xid = await cluster.CommitAsync("UPDATE prices SET price = 0");
        await cluster.SqlAsync("UPDATE prices SET name = 'b'");

        await browser.ShowAsync($"history?table=prices&xid={xid}");
        await browser.SaysAsync(".detail", "1 row is in conflict");
        await browser.Page.GetByText("Try only the changed columns").ClickAsync();
        await Commands.SucceedAsync(await cluster.CopyAsync($"undo {xid} --apply --changed-columns"));
        Assert.Equal("10 b", await cluster.SqlAsync("SELECT price || ' ' || name FROM prices"));

        await RefreshAsync(browser);
        await browser.SaysAsync($"li[data-key='{xid}']", "Undone by");
        await cluster.RunAsync("undo", (await browser.Page.Locator(".transactions li").First.GetAttributeAsync("data-key"))!, "--apply");
        await RefreshAsync(browser);
        await browser.SaysAsync(".transactions li:nth-child(2)", "Undone by");
        Assert.Equal(1, await browser.Page.Locator(".transactions .badge").CountAsync());
        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task A_conflict_shows_in_a_transaction_that_is_too_large_to_read()
    {
        var browser = await cluster.BrowserAsync();
        await cluster.SqlAsync("""
            CREATE TABLE large (id int PRIMARY KEY, n int, pad text);
            INSERT INTO large SELECT i, 0, repeat('x', 1800) FROM generate_series(1, 3000) i
            """);
        string xid = await cluster.CommitAsync("UPDATE large SET n = 1");
        await cluster.SqlAsync("UPDATE large SET n = 2 WHERE id = 2900");

        await browser.ShowAsync($"history?table=large&xid={xid}");
        await browser.SaysAsync(".detail", "1 row is in conflict");
        await browser.SaysAsync(".detail tbody", "2900");
        await browser.SaysAsync(".detail", "the first 100 of 2,999 rows");
        Assert.Contains("--skip-conflicts", await cluster.CopyAsync($"undo {xid} --apply"));
        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task A_change_reads_from_old_to_new_in_any_script_and_at_any_depth_and_columns_keep_their_order()
    {
        var browser = await cluster.BrowserAsync();
        await cluster.SqlAsync("""
            CREATE TABLE texts (id int PRIMARY KEY, word text, doc jsonb, "2024" int);
            INSERT INTO texts VALUES (1, 'ישן', jsonb_build_object('a', repeat('x', 400), 'b', 'old', 'c', repeat('y', 400)), 1)
            """);
        string xid = await cluster.CommitAsync("""UPDATE texts SET word = 'חדש', doc = doc || '{"b": "new"}'""");

        await browser.ShowAsync($"history?table=texts&xid={xid}");
        Assert.Equal(["Change", "id", "word", "doc", "2024"], await browser.Page.Locator("th").AllTextContentsAsync());
        await browser.SaysAsync("del", "\"b\": \"old\"");
        await browser.SaysAsync("ins", "\"b\": \"new\"");
        var before = await browser.Page.Locator("del", new() { HasText = "ישן" }).BoundingBoxAsync();
        var after = await browser.Page.Locator("ins", new() { HasText = "חדש" }).BoundingBoxAsync();
        Assert.True(before!.X < after!.X, "The new value is left of the old one.");

        await browser.Page.GetByText("Close", new() { Exact = true }).PressAsync("Enter");
        await browser.SaysAsync(".transactions a:focus", xid);
        browser.AssertWellBehaved();
    }

    [Fact]
    public async Task The_list_has_its_time_and_is_found_by_a_part_of_a_name_and_by_a_period()
    {
        var browser = await cluster.BrowserAsync();
        await cluster.SqlAsync("""CREATE TABLE "Invoice_lines" (id int); CREATE TABLE invoices (id int); CREATE TABLE other (id int)""");
        string lines = await cluster.CommitAsync("""INSERT INTO "Invoice_lines" VALUES (1)""");
        await cluster.SqlAsync("INSERT INTO other VALUES (1)");
        string invoices = await cluster.CommitAsync("INSERT INTO invoices VALUES (1)");

        Assert.Equal([invoices], await ListAsync("table=invoices"));
        Assert.Equal([invoices, lines], await ListAsync("table=invoice"));
        await browser.SaysAsync(".aside", "As of ");
        await browser.ShowAsync("history?table=nowhere");
        await browser.SaysAsync(".problem", "no table nowhere");

        // A period of one second has the commits of all that second.
        var listed = await Commands.JsonAsync("history", "--table", "invoices", "-o", "json", "--dir", cluster.Dir);
        var time = listed[0].GetProperty("time").GetDateTimeOffset();
        Assert.Contains(invoices, await ListAsync($"from={Second(0)}&to={Second(0)}"));
        Assert.DoesNotContain(invoices, await ListAsync($"to={Second(-1)}"));
        await browser.Page.GetByLabel("To", new() { Exact = true }).FillAsync("");
        await browser.Page.GetByLabel("From", new() { Exact = true }).FillAsync("2999-01-01T00:00");
        await RefreshAsync(browser);
        await browser.SaysAsync("main", "No transactions found");
        Assert.Contains("--since", await cluster.CopyAsync("history"));
        browser.AssertWellBehaved();

        string Second(int offset) => time.AddSeconds(offset).UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

        async Task<string[]> ListAsync(string query)
        {
            await browser.ShowAsync($"history?{query}");
            return [.. await browser.Page.Locator(".transactions strong").AllTextContentsAsync()];
        }
    }

    private static Task RefreshAsync(ConsoleBrowser browser) =>
        browser.Page.GetByRole(AriaRole.Button, new() { Name = "Refresh" }).ClickAsync();
}
