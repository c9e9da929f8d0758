using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Redoubt.Hosting;

/// <summary>The host of a program whose only HTTP port is its <see cref="StatusPort"/>, and which handles its signals itself.</summary>
public static class StatusServer
{
    /// <summary>A host with logging and routing, and no routes yet.</summary>
    public static WebApplicationBuilder CreateBuilder(IPEndPoint at, bool jsonLogs, int maxConnections = StatusPort.MaxConnections)
    {
        // The empty builder is used because the usual ones read appsettings.json and watch the whole tree of the working directory.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore();
        builder.WebHost.ConfigureKestrel(kestrel => StatusPort.Configure(kestrel, at, maxConnections));
        builder.Services.AddRoutingCore();
        builder.Services.AddSingleton<IHostLifetime, NoLifetime>();
        builder.Services.AddSingleton<IConnectionListenerFactory, PatientListenerFactory>();

        // The host's own log is turned off, because it would report a port in use with a stack trace.
        builder.Logging.AddEventLines(jsonLogs).AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);
        return builder;
    }

    /// <param name="setting">The environment variable that gave the address, and its value, for the error message.</param>
    /// <exception cref="IOException">The port cannot be opened.</exception>
    public static async Task StartAsync(WebApplication app, string setting)
    {
        try
        {
            await app.StartAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            throw new IOException($"Cannot listen on {setting}: {e.GetBaseException().Message}", e);
        }
    }
}
