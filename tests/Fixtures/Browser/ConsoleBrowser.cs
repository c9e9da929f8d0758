using System.Collections.Concurrent;
using Deque.AxeCore.Commons;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;

namespace Redoubt.Shared;

/// <summary>The machine's Chromium with one tab on a web console. It notes all that the page must never do.</summary>
internal sealed class ConsoleBrowser : IAsyncDisposable
{
    /// <summary>What <see cref="ShowAsync"/> takes.</summary>
    public static readonly string[] Pages = ["overview", "topology", "load", "branches", "streams", "backups", "history"];

    /// <summary>Without them Chromium calls its makers. The rule lets no name resolve.</summary>
    private static readonly string[] Offline =
    [
        "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
        "--disable-sync", "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    ];

    private static readonly string[] ProgramNames = ["chromium", "chromium-browser"];

    private readonly IPlaywright _playwright;
    private readonly IBrowser _browser;
    private readonly ConcurrentQueue<string> _faults = new();

    private ConsoleBrowser(IPlaywright playwright, IBrowser browser, IPage page, string origin)
    {
        (_playwright, _browser, Page, Origin) = (playwright, browser, page, origin);
        page.SetDefaultTimeout((float)Wait.Patience.TotalMilliseconds);
        page.PageError += (_, error) => _faults.Enqueue($"uncaught: {error}");
        page.Dialog += (sender, dialog) =>
        {
            _faults.Enqueue($"a script has opened a dialog: {dialog.Message}");
            _ = dialog.DismissAsync();
        };
        page.Request += (_, request) => FaultIf(!request.Url.StartsWith($"{origin}/", StringComparison.Ordinal), request.Url);
        page.Console += (_, message) => FaultIf(
            message.Type == "error" && !message.Text.StartsWith("Failed to load resource", StringComparison.Ordinal), message.Text);
    }

    public IPage Page { get; }

    /// <summary>Such as <c>http://127.0.0.1:8080</c>.</summary>
    public string Origin { get; }

    /// <summary>The page's own part of the window.</summary>
    public ILocator Main => Page.Locator("main");

    private static string? Chromium => Environment.GetEnvironmentVariable("REDOUBT_TEST_CHROMIUM")
        ?? (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
            .SelectMany(folder => ProgramNames.Select(name => Path.Combine(folder, name))).FirstOrDefault(File.Exists);

    /// <summary>Call it before anything costly.</summary>
    public static void SkipWithoutChromium() =>
        Assert.SkipWhen(Chromium is null, "Chromium is not installed; install it: apt-get install chromium");

    /// <summary>Returns once the overview shows.</summary>
    /// <param name="url">The first line that <c>console</c> prints.</param>
    /// <param name="pixelRatio">Of screenshots.</param>
    public static async Task<ConsoleBrowser> OpenAsync(string url, float pixelRatio = 1)
    {
        SkipWithoutChromium();
        Environment.SetEnvironmentVariable("PLAYWRIGHT_DRIVER_SEARCH_PATH", (string)AppContext.GetData("Redoubt.PlaywrightPackage")!);
        var playwright = await Playwright.CreateAsync();
        try
        {
            var browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = Chromium, Args = Offline });
            var context = await browser.NewContextAsync(new()
            {
                ViewportSize = new() { Width = 1280, Height = 860 }, DeviceScaleFactor = pixelRatio, ReducedMotion = ReducedMotion.Reduce,
                Locale = "en-GB", TimezoneId = "Europe/Berlin", Permissions = ["clipboard-read", "clipboard-write"],
            });
            string origin = new Uri(url).GetLeftPart(UriPartial.Authority);
            var opened = new ConsoleBrowser(playwright, browser, await context.NewPageAsync(), origin);
            await opened.Page.GotoAsync(url);
            await opened.ShownAsync("overview");
            return opened;
        }
        catch
        {
            playwright.Dispose();
            throw;
        }
    }

    /// <summary>Follows a link such as <c>load?by=user</c>, and waits until nothing of the page is still loading.</summary>
    public async Task ShowAsync(string link)
    {
        await Page.EvaluateAsync(
            """
            hash => location.hash === hash || new Promise(done => {
              addEventListener('hashchange', () => done(true), { once: true });
              location.hash = hash;
            })
            """,
            $"#/{link}");
        await ShownAsync(link.Split('?')[0]);
    }

    /// <summary>Waits until a page shows, and nothing of it is still loading.</summary>
    public Task ShownAsync(string page) => UntilAsync(
        $"the page {page}", async () => await Page.Locator($"main[data-page='{page}']:not(:has(.loading))").CountAsync() > 0);

    /// <summary>Waits until the element that a CSS selector names has a text.</summary>
    public Task SaysAsync(string selector, string text) => UntilAsync(
        $"{selector} to say {text}",
        async () => (await Page.Locator(selector).AllTextContentsAsync()).Any(said => said.Contains(text, StringComparison.Ordinal)));

    /// <summary>Fails if axe finds anything serious or critical, in light or in dark.</summary>
    public async Task AssertAccessibleAsync()
    {
        foreach (var scheme in (ColorScheme[])[ColorScheme.Dark, ColorScheme.Light])
        {
            await Page.EmulateMediaAsync(new() { ColorScheme = scheme });
            var result = await Page.RunAxe(new AxeRunOptions { ResultTypes = [ResultType.Violations] });
            string said = string.Join('\n', result.Violations.Where(found => found.Impact is "serious" or "critical")
                .Select(found => $"{found.Id}: {found.Help}: {string.Join(' ', found.Nodes.Take(3).Select(node => node.Html))}"));
            Assert.True(said.Length == 0, $"{Page.Url} in {scheme}:\n{said}");
        }
    }

    /// <summary>Fails if the page has asked another origin, broken its content security policy, thrown, or opened a dialog.</summary>
    public void AssertWellBehaved() => Assert.True(_faults.IsEmpty, string.Join('\n', _faults.Distinct()));

    public async ValueTask DisposeAsync()
    {
        await _browser.DisposeAsync();
        _playwright.Dispose();
    }

    private Task UntilAsync(string what, Func<Task<bool>> condition) => Wait.UntilAsync(
        what, condition, describe: async () => $"{string.Join('\n', _faults)}\n{await Page.Locator("body").InnerTextAsync()}");

    private void FaultIf(bool isFault, string what)
    {
        if (isFault)
        {
            _faults.Enqueue(what);
        }
    }
}
