using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;

namespace Redoubt.Shared;

/// <summary><c>kubectl redoubt console</c> as a process, and a client of what its page asks for.</summary>
internal sealed class PluginConsole : IAsyncDisposable
{
    private readonly Process _process;
    private readonly Task<string> _errors;
    private readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false });

    private PluginConsole(Process process) => (_process, _errors) = (process, process.StandardError.ReadToEndAsync());

    /// <summary>Its first line.</summary>
    public string Url { get; private set; } = "";

    /// <summary>Returns once it has printed its URL.</summary>
    /// <param name="program">Starts the plugin.</param>
    /// <param name="arguments">All that comes before the verb.</param>
    public static async Task<PluginConsole> StartAsync(string program, IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(program, [.. arguments, "console"]);
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        var console = new PluginConsole(Process.Start(start)!);
        try
        {
            console.Url = await Wait.ForAsync("the console's URL", console._process.StandardOutput.ReadLineAsync())
                ?? throw new InvalidOperationException(await console._errors);
            console._client.DefaultRequestHeaders.Authorization = new("Bearer", console.Url.Split("#token=")[1]);
            return console;
        }
        catch
        {
            await console.DisposeAsync();
            throw;
        }
    }

    /// <summary>A document under <c>/api/</c>.</summary>
    public async Task<JsonNode> GetAsync(string path)
    {
        using var response = await _client.GetAsync(new Uri(new Uri(Url), $"/api/{path}"));
        string body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        return JsonNode.Parse(body)!;
    }

    /// <summary>Sends SIGTERM, which it treats as Ctrl+C: a test runner's children may ignore SIGINT.</summary>
    /// <returns>Its exit status.</returns>
    public async Task<int> StopAsync()
    {
        using var kill = Process.Start("sh", ["-c", "kill -TERM $0", _process.Id.ToString(CultureInfo.InvariantCulture)]);
        await Wait.ForAsync("the console's end", _process.WaitForExitAsync());
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
        _client.Dispose();
    }
}
