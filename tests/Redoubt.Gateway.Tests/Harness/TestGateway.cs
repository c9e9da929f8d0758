using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;
using Npgsql;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Hosting;
using Redoubt.Gateway.Startup;
using Redoubt.Gateway.Tenants;
using Redoubt.Protocol.Tls;

namespace Redoubt.Gateway.Tests.Harness;

/// <summary>The real gateway in this process, on loopback, with TLS on both ports. An error in its log fails the test.</summary>
internal sealed class TestGateway : IAsyncDisposable, ILogger
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-gateway-").FullName;

    public TestGateway(Func<GatewayOptions, GatewayOptions>? configure = null)
    {
        string link = Path.Combine(_folder, "link");
        TestCertificates.WriteLink(link);
        TestCertificates.WriteServer(ServerTlsFolder);
        var anyPort = new IPEndPoint(IPAddress.Loopback, 0);
        var options = new GatewayOptions
        {
            Volume = TestCertificates.Volume,
            Listen = anyPort,
            LinkListen = anyPort,
            HttpListen = anyPort,
            Tls = TlsIdentity.Open(link, TestCertificates.Volume),
            ServerTls = new ServerCertificateFiles(ServerTlsFolder),
            LoginTimeout = TimeSpan.FromHours(1),
            WaitTimeout = TimeSpan.FromHours(1),
            StopDelay = TimeSpan.Zero,
        };
        Options = configure?.Invoke(options) ?? options;
        Clusters = Options.TenantsDir is null ? new SingleCluster(new(Options, Metrics, this)) : new TenantTable(Options, this);
        Server = new GatewayServer(Options, Clusters, Metrics, this);
    }

    public GatewayOptions Options { get; }

    public GatewayServer Server { get; }

    public IClusters Clusters { get; }

    public ClusterGateway Served => Clusters.All.Single();

    public GatewayMetrics Metrics { get; } = new();

    public ConcurrentQueue<(LogLevel Level, string Text)> Lines { get; } = new();

    /// <summary>Runs for each line, on the thread that logs it.</summary>
    public Action<string>? OnLog { get; set; }

    public string ServerTlsFolder => Path.Combine(_folder, "server");

    public int Port => Server.ClientAddress.Port;

    /// <summary>Puts a list of branches in force.</summary>
    public void List(params BranchRoute[] routes) => Assert.True(Served.TakeRoutes(new RouteList(routes), "", nonce: null));

    /// <summary>Opens an Npgsql connection without pooling.</summary>
    /// <param name="user">The role.</param>
    /// <param name="settings">More of the connection string; it overrides the rest.</param>
    public async Task<NpgsqlConnection> OpenAsync(string user = "app", string settings = "")
    {
        var connection = new NpgsqlConnection(
            $"Host=127.0.0.1;Port={Port};Username={user};Password={TestDatabase.Password};Database=postgres;Pooling=false;Timeout=600;"
            + $"Command Timeout=600;SSL Mode=Disable;GSS Encryption Mode=Disable;{settings}");
        await connection.OpenAsync();
        return connection;
    }

    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
        Assert.True(Lines.All(line => line.Level < LogLevel.Error), string.Join('\n', Lines));
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        string text = $"{formatter(state, exception)} {exception}";
        Lines.Enqueue((logLevel, text));
        OnLog?.Invoke(text);
    }
}
