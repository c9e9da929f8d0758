using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Gateway.Tests.Hosting;

/// <summary>The gateway as a process.</summary>
public sealed class ProgramTests
{
    private static readonly string Executable = Path.Combine(AppContext.BaseDirectory, "Redoubt.Gateway.dll");
    private static readonly string Dotnet = RepositoryLayout.DotnetHost;

    [Theory]
    [InlineData("listen", "5432")]
    [InlineData("tls", "maybe")]
    [InlineData("server-tls-dir", "/nonexistent")]
    [InlineData("gateway-peers", "gateways")]
    [InlineData("gateway-domains", "*.example.com")]
    [InlineData("gateway-max-clients", "0")]
    [InlineData("gateway-wait-timeout-ms", "1s")]
    public void Invalid_setting_is_named(string flag, string value)
    {
        var settings = new Settings([.. Arguments([0, 0, 0]), $"--{flag}", value], _ => null);
        string message = Assert.Throws<ConfigurationException>(() => GatewayOptions.Read(settings)).Message;
        Assert.StartsWith("REDOUBT_" + flag.Replace('-', '_').ToUpperInvariant(), message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--http-listen", null, 1)]
    [InlineData("--link-listen", "nonsense", 2)]
    public async Task Failure_to_start_is_one_sentence(string flag, string? value, int status)
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var result = await Tool.RunAsync(Dotnet, [Executable, .. Arguments([0, 0, 0]), flag, value ?? $"{taken.LocalEndpoint}"]);
        Assert.Equal(status, result.ExitCode);
        Assert.Single(result.Error.Split('\n'), line => line.Contains("_LISTEN", StringComparison.Ordinal));
        Assert.DoesNotContain("   at ", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Gateway_without_an_agent_becomes_ready_after_a_while()
    {
        await using var patient = new TestGateway(options => options with { StartTimeout = TimeSpan.FromDays(1) });
        await using var hasty = new TestGateway(options => options with { StartTimeout = TimeSpan.FromMilliseconds(10) });
        await Eventually.TrueAsync(() => hasty.Server.State == ProcessStates.Ready);
        Assert.Equal(ProcessStates.Starting, patient.Server.State);
    }

    [Fact]
    public async Task Process_reports_a_waiting_client_and_stops_on_SIGTERM()
    {
        int[] ports = FreePorts.Take(3);
        string[] arguments = [Executable, .. Arguments(ports), "--gateway-stop-delay-ms=0", "--log-format=json"];
        using var process = Process.Start(new ProcessStartInfo(Dotnet, arguments) { RedirectStandardError = true })!;
        try
        {
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            http.BaseAddress = new Uri($"http://127.0.0.1:{ports[2]}");
            await Eventually.TrueAsync(async () => await Record.ExceptionAsync(() => http.GetStringAsync("/healthz")) is null);
            Assert.Equal(HttpStatusCode.BadRequest, (await http.GetAsync("/status?wait=soon")).StatusCode);
            var wanted = http.GetFromJsonAsync("/status?wait=300", StatusJson.Gateway);
            using var client = await RawClient.ConnectAsync(ports[0]);
            var login = client.LogInAsync(RawClient.Startup("app"));
            Assert.Equal([""], (await wanted)!.Wanted!);

            using var agent = new TcpClient("127.0.0.1", ports[1]);
            using var link = new GatewayLink(agent.GetStream());
            await link.SendAsync(new ComputeState("compute", 1, ProcessStates.Sleeping, ports[0]), default);
            Assert.IsType<WakeRequest>(await Wait.ForAsync("a wake request", link.ReceiveAsync(default)));
            await Eventually.TrueAsync(async () => (await http.GetAsync("/readyz")).IsSuccessStatusCode);
            Assert.Contains("redoubt_gateway_waiting_clients 1", await http.GetStringAsync("/metrics"), StringComparison.Ordinal);

            ProcessTree.Signal(process.Id, ProcessTree.Terminate);
            Assert.Equal("57P03", await login);
            string log = await Wait.ForAsync("the end of the log", process.StandardError.ReadToEndAsync());
            await process.WaitForExitAsync();
            Assert.Equal(0, process.ExitCode);
            Assert.All(log.TrimEnd().Split('\n'), line => Assert.StartsWith("{", line, StringComparison.Ordinal));
        }
        finally
        {
            process.Kill();
        }
    }

    private static string[] Arguments(int[] ports) =>
    [
        $"--volume={TestCertificates.Volume}", "--tls=off", $"--listen=127.0.0.1:{ports[0]}", $"--link-listen=127.0.0.1:{ports[1]}",
        $"--http-listen=127.0.0.1:{ports[2]}",
    ];
}
