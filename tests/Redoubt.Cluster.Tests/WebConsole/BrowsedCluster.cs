namespace Redoubt.Cluster.Tests.WebConsole;

/// <summary>A cluster <c>shop</c> that tests may change, with its console and a browser. The first test that asks starts it.</summary>
public sealed class BrowsedCluster : IAsyncDisposable
{
    private Task<ConsoleBrowser>? _started;
    private ConsoleProcess? _console;
    private ConsoleBrowser? _browser;

    internal CommandClusters Clusters { get; } = new();

    internal string Dir => Clusters.Dir("shop");

    internal int Copies { get; init; } = 1;

    /// <summary>More options of <c>up</c>.</summary>
    internal string[] Options { get; init; } = [];

    public async ValueTask DisposeAsync()
    {
        await (_browser?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_console?.DisposeAsync() ?? ValueTask.CompletedTask);
        await Clusters.DisposeAsync();
    }

    internal Task<ConsoleBrowser> BrowserAsync()
    {
        ConsoleBrowser.SkipWithoutChromium();
        return _started ??= SharedSetup.RunAsync(StartAsync);
    }

    internal Task<string?> SqlAsync(string sql) => Clusters.SqlAsync("shop", sql);

    /// <summary>Runs statements in one transaction, and returns its ID.</summary>
    internal async Task<string> CommitAsync(string sql) => (await SqlAsync($"SELECT txid_current(); {sql}"))!;

    internal Task<string> RunAsync(params string[] arguments) => Clusters.OnAsync("shop", arguments);

    /// <summary>The words after the program's name of the command that the button with this beginning copies.</summary>
    internal async Task<string[]> CopyAsync(string beginning)
    {
        var page = (await BrowserAsync()).Page;
        return (await page.GetByLabel($"Copy ./redoubt {beginning}").GetAttributeAsync("data-copy"))!
            .Split(' ')[1..].Select(word => word.Trim('\'')).ToArray();
    }

    private async Task<ConsoleBrowser> StartAsync()
    {
        await Clusters.PlaceAsync("shop", Copies);
        await RunAsync(["up", "--history", "1h", "--port", Commands.FreePort(), "--detach", .. Options]);
        _console = await ConsoleProcess.StartAsync("--dir", Dir);
        return _browser = await ConsoleBrowser.OpenAsync(_console.Url);
    }
}
