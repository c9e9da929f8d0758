using System.Net;
using System.Net.Http.Json;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Redoubt.Control.Gateway;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;
using Redoubt.Gateway.Hosting;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Hosting;
using Redoubt.Postgres.Wire;
using Redoubt.Protocol.Tls;

namespace Redoubt.Gateway.Tests.Branches;

/// <summary><c>PUT /routes</c> and the long poll, over HTTP.</summary>
public sealed class RoutesEndpointTests : IAsyncLifetime
{
    private const string Id = "0b1f1c52-0d0e-4c57-9d0b-38a1f0c2e738";
    private static readonly byte[] Thousand =
        new RouteList([.. Enumerable.Range(0, 1000).Select(i => new BranchRoute($"pr-{i}", Guid.NewGuid().ToString()))]).ToJson();

    private HttpClient _http = null!;
    private TestGateway _gateway = null!;
    private WebApplication _app = null!;

    public async ValueTask InitializeAsync() => await StartAsync(options => options);

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _app.DisposeAsync();
        await _gateway.DisposeAsync();
    }

    [Fact]
    public async Task List_needs_the_signature_of_the_CA_for_its_text_and_the_current_nonce()
    {
        byte[] empty = new RouteList([]).ToJson(), signed = RouteList.SignedBytes((await StatusAsync()).RoutesNonce!, empty);
        var other = CertificateAuthority.Create("other", DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        using var foreign = CertificateAuthority.Load(other.Certificate, other.Key);
        string signature = TestCertificates.Sign(signed);
        foreach (string wrong in new[] { "", "no base64", "AAAA", Convert.ToBase64String(foreign.Sign(signed)) })
        {
            Assert.Equal(HttpStatusCode.Forbidden, (await PutAsync(empty, wrong)).Status);
        }

        Assert.Equal(HttpStatusCode.Forbidden, (await PutAsync(Thousand, signature)).Status);
        Assert.Null((await StatusAsync()).RoutesHash);
        Assert.Equal(HttpStatusCode.OK, (await PutAsync(empty, signature)).Status);
        Assert.Contains(RouteList.Hash(Thousand), (await PutAsync(Thousand)).Text, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Forbidden, (await PutAsync(empty, signature)).Status);
        Assert.Equal(1000, _gateway.Served.Routes.Branches.Count);
    }

    [Fact]
    public async Task List_with_a_port_in_use_counts_and_is_not_confirmed_until_the_port_is_free()
    {
        using var other = new System.Net.Sockets.TcpListener(IPAddress.Loopback, Local.Children.FreePorts.Take(1)[0]);
        other.Start();
        byte[] list = new RouteList([new BranchRoute("dev", Id) { Port = ((IPEndPoint)other.LocalEndpoint).Port }]).ToJson();

        Assert.Equal(HttpStatusCode.Conflict, (await PutAsync(list)).Status);
        Assert.Single(_gateway.Served.Routes.Branches);
        Assert.NotEqual(RouteList.Hash(list), (await StatusAsync()).RoutesHash);
        other.Stop();
        await Eventually.TrueAsync(async () => (await PutAsync(list)).Status == HttpStatusCode.OK);
    }

    [Theory]
    [InlineData("", "no list")]
    [InlineData("{}", "no list")]
    [InlineData("""{"routes":[null]}""", "needs a name")]
    [InlineData("""{"routes":[{"name":"a"}]}""", "needs a name")]
    [InlineData($$"""{"routes":[{"name":"","volume":"{{Id}}"}]}""", "no name of a branch")]
    [InlineData("""{"routes":[{"name":"a","volume":"x"}]}""", "UUID of its own")]
    [InlineData($$"""{"routes":[{"name":"a","volume":"{{TestCertificates.Volume}}"}]}""", "UUID of its own")]
    [InlineData($$"""{"routes":[{"name":"a","volume":"{{Id}}"},{"name":"b","volume":"{{Id}}"}]}""", "UUID of its own")]
    [InlineData($$"""{"routes":[{"name":"a","volume":"{{Id}}"},{"name":"a","volume":"{{Id}}"}]}""", "twice")]
    public async Task Invalid_list_gets_a_sentence_and_changes_nothing(string body, string words)
    {
        var (status, text) = await PutAsync(Encoding.UTF8.GetBytes(body));
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains(words, text, StringComparison.Ordinal);
        Assert.False(_gateway.Served.Routes.IsListed);
    }

    [Fact]
    public async Task Oversized_list_is_refused() =>
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, (await PutAsync(new byte[RouteList.MaxBytes + 1])).Status);

    [Fact]
    public async Task Poll_returns_for_each_newly_wanted_route_and_not_because_one_stays_wanted()
    {
        string unlisted = (await StatusAsync("?wait=300&seen=0")).Version!;
        await PutAsync(Thousand);
        var report = await StatusAsync($"?wait=300&seen={unlisted}");
        using var first = await RawClient.ConnectAsync(_gateway.Port);
        using var second = await RawClient.ConnectAsync(_gateway.Port);
        foreach (var (client, name) in new[] { (first, "pr-1"), (second, "pr-2") })
        {
            Assert.False(_gateway.Served.Routes.WhenChangedAsync(report.Version!, default).IsCompleted);
            var poll = StatusAsync($"?wait=300&seen={report.Version}");
            await client.SendAsync(RawClient.Startup("app", RequestCodes.Protocol30, "redoubt.branch", name));
            report = await poll;
            Assert.Equal(name, report.Wanted![^1]);
        }

        Assert.Equal(["pr-1", "pr-2"], (await StatusAsync("?wait=300")).Wanted!);
    }

    [Fact]
    public async Task Without_TLS_a_list_needs_no_signature_and_an_agent_names_its_volume()
    {
        await DisposeAsync();
        await StartAsync(options => options with { Tls = null });
        Assert.Equal(HttpStatusCode.OK, (await PutAsync(new RouteList([new("dev", Id)]).ToJson(), "")).Status);
        foreach (string? volume in new[] { null, Guid.NewGuid().ToString(), Id })
        {
            using var link = await TestAgent.ConnectAsync(_gateway, credentials: null);
            await link.SendAsync(new ComputeState("branch", 1, ProcessStates.Ready, 1) { Route = "dev", Volume = volume }, default);
            await (volume == Id ? link.SendAsync(new ActivityQuery(1), default) : Task.CompletedTask);
            Assert.Equal(volume == Id, await Wait.ForAsync("an answer or the end", link.ReceiveAsync(default)) is not null);
        }
    }

    private async Task StartAsync(Func<GatewayOptions, GatewayOptions> configure)
    {
        _gateway = new TestGateway(configure);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => StatusPort.Configure(kestrel, _gateway.Options.HttpListen));
        builder.Services.AddRoutingCore();
        _app = builder.Build();
        _app.MapCluster(_ => _gateway.Served, maxUploads: 4, default);
        await _app.StartAsync();
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, Expect100ContinueTimeout = Timeout.InfiniteTimeSpan })
        {
            BaseAddress = new Uri(_app.Urls.Single()),
        };
    }

    private async Task<GatewayReport> StatusAsync(string query = "") =>
        (await _http.GetFromJsonAsync("/status" + query, StatusJson.Gateway))!;

    private async Task<(HttpStatusCode Status, string Text)> PutAsync(byte[] body, string? signature = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, RouteList.Path) { Content = new ByteArrayContent(body) };
        signature ??= TestCertificates.Sign(RouteList.SignedBytes((await StatusAsync()).RoutesNonce!, body));
        request.Headers.Add(AgentOrder.SignatureHeader, signature);
        request.Headers.ExpectContinue = true;
        using var response = await _http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
