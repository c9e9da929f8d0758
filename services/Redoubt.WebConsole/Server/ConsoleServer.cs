using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Redoubt.WebConsole.Model;

namespace Redoubt.WebConsole.Server;

/// <summary>Serves the console of one cluster on 127.0.0.1 until it is disposed.</summary>
public sealed class ConsoleServer : IAsyncDisposable
{
    private readonly WebApplication _application;
    private readonly ConsoleApi _api;

    private ConsoleServer(WebApplication application, ConsoleApi api, string url)
    {
        _application = application;
        _api = api;
        Url = url;
    }

    /// <summary>The page's address. The access token is in the URL's fragment, which a browser does not send to any server.</summary>
    public string Url { get; }

    /// <summary>Runs <c>console</c>: prints the URL as the first line of standard output, and serves until it is cancelled.</summary>
    /// <inheritdoc cref="StartAsync"/>
    public static async Task RunAsync(IConsoleSource source, int port, CancellationToken cancellation)
    {
        await using var server = await StartAsync(source, port, cancellation);
        Console.Out.WriteLine(server.Url);
        Console.Error.WriteLine($"Open this address to see {source.Style.Cluster}. The console is read-only; Ctrl+C ends it.");
        await Task.Delay(Timeout.Infinite, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Starts the server, and returns once it listens.</summary>
    /// <param name="port">The port on 127.0.0.1; 0 takes any free one.</param>
    public static async Task<ConsoleServer> StartAsync(IConsoleSource source, int port, CancellationToken cancellation)
    {
        // The empty builder reads no environment variable and no settings file, so nothing can add a listening address or a log.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.Services.AddSingleton<IHostLifetime, CallersLifetime>();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxRequestBodySize = 0;
            kestrel.Listen(IPAddress.Loopback, port);
        });
        var application = builder.Build();
        string token = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(24));
        var api = new ConsoleApi(source);
        application.Run(new Router(token, api).ServeAsync);
        try
        {
            await application.StartAsync(cancellation);
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            await application.DisposeAsync();
            await api.DisposeAsync();
            string reason = e.GetBaseException().Message.TrimEnd('.');
            throw new CliException($"The console cannot listen on port {port} ({reason})", "choose another with --port.");
        }

        api.WarmUp();
        return new ConsoleServer(application, api, $"{application.Urls.Single()}/#token={token}");
    }

    /// <summary>Stops the server. It first waits until a running history command has cleaned up.</summary>
    public async ValueTask DisposeAsync()
    {
        await _api.StopAsync();
        await _application.StopAsync(new CancellationToken(canceled: true));
        await _application.DisposeAsync();
        await _api.DisposeAsync();
    }

    /// <summary>Leaves the signals to the command line.</summary>
    private sealed class CallersLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
