using System.Net;
using System.Net.NetworkInformation;
using System.Text.Json.Nodes;
using Redoubt.Local.Clusters;

namespace Redoubt.Cli.Tests.WebConsole;

/// <summary>The command on a stopped cluster, which costs no other process.</summary>
public sealed class ConsoleServerTests : IDisposable
{
    private static readonly string[] Documents =
        ["about", "cluster", "branches", "snapshots", "load", "recent", "transactions", "undo?xid=7", "diff?lsn=0/7"];

    private readonly string _dir = Directory.CreateTempSubdirectory("redoubt-console-").FullName;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private string _origin = "", _token = "";

    [Fact]
    public async Task Only_a_get_with_the_token_and_the_right_host_learns_anything()
    {
        new ClusterSpec { Name = "shop", Volume = Guid.NewGuid(), Copies = 3, Groups = 1, Postgres = 17, Port = 5432 }
            .Save(new ClusterPaths(_dir).Spec);
        await using var console = await ConsoleProcess.StartAsync("--dir", _dir);
        Assert.Matches(@"^http://127\.0\.0\.1:\d+/#token=[\w-]{32}$", console.Url);
        (_origin, _token) = (console.Url.Split("/#")[0], console.Url.Split('=')[1]);
        int port = new Uri(_origin).Port;
        Assert.Equal(
            IPAddress.Loopback, IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Single(at => at.Port == port).Address);

        await AssertTokenIsNeededAsync();
        await AssertHostAndMethodAreCheckedAsync(port);
        await AssertOnlyEmbeddedFilesAreServedAsync();
        await AssertErrorsAreSentencesAsync();

        var second = await CommandLine.RunAsync(_dir, "console", "--dir", _dir, "--port", $"{port}");
        Assert.Equal((1, ""), (second.ExitCode, second.Output));
        Assert.Matches($@"^The console cannot listen on port {port} \(.*\); choose another with --port\.\s*$", second.Error);

        var (status, said) = await console.StopAsync();
        Assert.Equal(0, status);
        Assert.DoesNotContain(_token, said, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        _http.Dispose();
        Directory.Delete(_dir, recursive: true);
    }

    private async Task AssertTokenIsNeededAsync()
    {
        foreach (string path in Documents.Select(name => $"/api/{name}").Append($"/api/cluster?token={_token}"))
        {
            foreach (string? token in (string?[])[null, _token[..^1], _token + "x", new('A', _token.Length)])
            {
                var (status, body) = await AskAsync(
                    path, asked => asked.Headers.Authorization = token is null ? null : new("Bearer", token));
                Assert.Equal(401, status);
                Assert.DoesNotContain("shop", body, StringComparison.Ordinal);
            }
        }

        var verdict = JsonNode.Parse((await AskAsync("/api/cluster")).Body)!["findings"]![0]!;
        Assert.Equal(("shop is stopped.", "start"), ((string?)verdict["sentence"], (string?)verdict["command"]));
    }

    private async Task AssertHostAndMethodAreCheckedAsync(int port)
    {
        foreach (string path in (string[])["/", "/api/cluster"])
        {
            Assert.Equal(200, (await AskAsync(path, request => request.Headers.Host = $"localhost:{port}")).Status);
            Assert.Equal(200, (await AskAsync(path, request => request.Headers.Add("Origin", _origin))).Status);
            foreach (string host in (string[])[$"example.test:{port}", $"127.0.0.1.example.test:{port}", "127.0.0.1", "localhost:1"])
            {
                Assert.Equal(403, (await AskAsync(path, request => request.Headers.Host = host)).Status);
                Assert.Equal(403, (await AskAsync(path, request => request.Headers.Add("Origin", $"http://{host}"))).Status);
            }

            foreach (var method in (HttpMethod[])[HttpMethod.Post, HttpMethod.Put, HttpMethod.Delete, HttpMethod.Options])
            {
                Assert.Equal(405, (await AskAsync(path, request => request.Method = method)).Status);
            }
        }
    }

    private async Task AssertOnlyEmbeddedFilesAreServedAsync()
    {
        using var page = await _http.GetAsync(_origin);
        Assert.Equal("text/html", page.Content.Headers.ContentType!.MediaType);
        Assert.StartsWith("default-src 'none';", page.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
        Assert.Equal(200, (await AskAsync("/vendor/uPlot.esm.js")).Status);
        foreach (string path in (string[])["/Redoubt.Cli.dll", "/lib/..%2fapp.js", "/lib", "/types.d.ts", "/api/apply"])
        {
            Assert.Equal(404, (await AskAsync(path)).Status);
        }
    }

    private async Task AssertErrorsAreSentencesAsync()
    {
        string[] wrong =
        [
            "load?by=1", "load?since=-1", "load?points=0", "load?from=yesterday", "load?from=2030-01-02&to=2030-01-01",
            "load?to=0001-01-01", "transactions?table=%1b", "transactions?rows=many", "undo", "undo?xid=7%20--apply",
            "diff", "diff?lsn=0/0", "diff?lsn=now",
        ];
        foreach (string path in wrong)
        {
            var (status, body) = await AskAsync($"/api/{path}");
            Assert.Equal(400, status);
            Assert.Matches(@"^The value '.*' of \w+ cannot be used; give .*\.$", (string)JsonNode.Parse(body)!["error"]!);
        }

        foreach (string path in Documents[2..])
        {
            var (status, body) = await AskAsync($"/api/{path}");
            Assert.Equal(502, status);
            Assert.Contains("is not running; start it with ./redoubt up", body, StringComparison.Ordinal);
        }
    }

    private async Task<(int Status, string Body)> AskAsync(string path, Action<HttpRequestMessage>? change = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, _origin + path) { Headers = { Authorization = new("Bearer", _token) } };
        change?.Invoke(request);
        using var response = await _http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
