using System.Net.Security;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Redoubt.Control.Values;
using Redoubt.Hosting;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Sockets;
using Redoubt.Protocol.Tracing;
using Redoubt.Storage.Nodes;
using Redoubt.Storage.Pools;
using Redoubt.Storage.Tenants;

namespace Redoubt.Storage.Hosting;

/// <summary>Builds the web application that serves a node's two ports: one for gRPC and raw streams, and one for HTTP.</summary>
internal static class NodeApplication
{
    /// <summary>Log streams have no end of their own, and what is durable is acknowledged: nothing is worth a longer wait.</summary>
    public static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    private const int MaxHttpConnections = 64;
    private const int MaxHeaderBytes = 8 << 10;

    /// <summary>The limit of one request, such as a list of page keys or a history of truncations.</summary>
    private const int MaxUnaryBytes = 4 << 20;

    public static ILoggerFactory CreateLoggers(NodeOptions options) => LoggerFactory.Create(logging =>
    {
        logging.SetMinimumLevel(LogLevel.Information);
        logging.AddEventLines(options.JsonLogs);

        // The host's own report of a port in use is suppressed, because Program reports that in one sentence.
        logging.AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);
        logging.AddFilter("Grpc", LogLevel.Critical);
        logging.AddFilter("Microsoft.AspNetCore.Server.Kestrel", LogLevel.Critical);
    });

    public static WebApplication Build(StorageNode node, TenantTable tenants, PoolNode? pool, ILoggerFactory loggers)
    {
        var options = node.Options;
        var limits = PortLimits.Of(options, Descriptors.Limit);
        if (limits.Connections < options.MaxConnections)
        {
            node.Logger.FewDescriptors(Descriptors.Limit, limits.Connections);
        }

        var refusals = new Refusals(node.Metrics, node.Logger);
        var streams = new StreamServer(options, new ServedConnections(limits.Connections, node.Metrics));

        // The usual builders read appsettings.json, and watch the whole working directory for changes.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            SetLimits(kestrel, options);
            kestrel.Listen(new SegmentEndPoint(options.Listen), listen => ServeGrpc(listen, options, tenants, refusals));
            kestrel.Listen(options.HttpListen, listen => ServeHttp(listen, node.Metrics));
        });
        builder.Services.AddSingleton(loggers).AddSingleton(options).AddSingleton(refusals).AddSingleton(streams)
            .AddSingleton<GuardInterceptor>()
            .AddSingleton<IConnectionListenerFactory>(new PortListenerFactory(streams, limits, tenants, refusals, loggers))
            .Configure<HostOptions>(host => host.ShutdownTimeout = StopTimeout);
        builder.Services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = LogFrame.MaxLength + (1 << 20);
            grpc.MaxSendMessageSize = null; // a prepared transaction's state may be as long as a record
            grpc.Interceptors.Add<GuardInterceptor>();
            grpc.IgnoreUnknownServices = false;
        });
        if (options.OtlpEndpoint is { } collector)
        {
            AddTracing(builder, collector, tenants.Dedicated is { } only ? $"{only.Options.Volume}/{options.Name}" : options.Name);
        }

        if (pool is not null)
        {
            builder.Services.AddSingleton(pool);
        }

        var app = builder.Build();
        app.Use(next => new GrpcDoor(next, refusals, isShared: tenants.Dedicated is null).InvokeAsync);
        app.MapGrpcService<SegmentGrpcService>();
        app.MapGrpcService<SnapshotGrpcService>();
        app.MapGrpcService<BranchGrpcService>();
        app.MapGrpcService<HistoryGrpcService>();
        app.MapGrpcService<LoadGrpcService>();
        if (pool is not null)
        {
            app.MapGrpcService<PoolGrpcService>();
        }

        return app;
    }

    private static void AddTracing(WebApplicationBuilder builder, Uri collector, string instance)
    {
        StorageTracing.Commits = CommitSampler.Read(Environment.GetEnvironmentVariable);

        // The endpoint is set through the configuration, because the exporter appends /v1/traces only to such an endpoint.
        builder.Configuration.AddOpenTelemetryVariables();
        builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] = collector.OriginalString;
        builder.Services.AddOpenTelemetry()
            .ConfigureResource(resource => resource
                .AddService("redoubt-storage", serviceVersion: ProductVersion.Current, serviceInstanceId: instance)
                .AddEnvironmentVariableDetector())
            .WithTracing(tracing => tracing.AddSource(StorageTracing.Name).AddOtlpExporter());
    }

    private static void SetLimits(KestrelServerOptions kestrel, NodeOptions options)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.Http2.InitialStreamWindowSize = 4 << 20;
        kestrel.Limits.Http2.InitialConnectionWindowSize = 16 << 20;
        kestrel.Limits.Http2.MaxStreamsPerConnection = 1000;
        kestrel.Limits.Http2.MaxRequestHeaderFieldSize = MaxHeaderBytes;
        kestrel.Limits.MaxRequestHeadersTotalSize = 2 * MaxHeaderBytes;
        kestrel.Limits.MaxRequestHeaderCount = 50;
        kestrel.Limits.MaxRequestBodySize = MaxUnaryBytes;
        kestrel.Limits.RequestHeadersTimeout = options.HelloTimeout;
        kestrel.Limits.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(10);
        kestrel.Limits.Http2.KeepAlivePingTimeout = TimeSpan.FromSeconds(10);
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = null;
    }

    private static void ServeGrpc(ListenOptions listen, NodeOptions options, TenantTable tenants, Refusals refusals)
    {
        listen.Protocols = HttpProtocols.Http2;
        if (!tenants.UsesTls)
        {
            return;
        }

        listen.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = context => ValueTask.FromResult(options is PoolOptions pool && context.ClientHelloInfo.ServerName == pool.Pool
                ? SelectPool(context, pool, refusals)
                : SelectTenant(context, tenants, refusals)),
            HandshakeTimeout = options.HelloTimeout,
        });
        listen.Use(next => async connection =>
        {
            // A tenant's connections end when it closes, so that its clients connect anew if it is removed and added again.
            using var closing = connection.Features.Get<GrpcAdmission>()!.Tenant?.Closing.Register(connection.Abort);
            await next(connection).ConfigureAwait(false);
        });
    }

    private static SslServerAuthenticationOptions SelectPool(TlsHandshakeCallbackContext context, PoolOptions pool, Refusals refusals)
    {
        context.Connection.Features.Get<GrpcAdmission>()!.IsOfPool = true;
        return pool.Tls.Current.ForServer(why => refusals.Add(Refusals.Certificate, why));
    }

    private static SslServerAuthenticationOptions SelectTenant(TlsHandshakeCallbackContext context, TenantTable tenants, Refusals refusals)
    {
        try
        {
            var tenant = context.Connection.Features.Get<GrpcAdmission>()!.Tenant = tenants.Select(context.ClientHelloInfo.ServerName);
            return tenant.Options.Tls!.Current.ForServer(why => refusals.Add(Refusals.Certificate, why), admitsBranches: true);
        }
        catch (AuthenticationException e)
        {
            refusals.Add(Refusals.Certificate, e.Message);
            throw;
        }
    }

    private static void ServeHttp(ListenOptions listen, NodeMetrics metrics)
    {
        listen.Protocols = HttpProtocols.Http1;
        var places = new ConnectionPlaces(MaxHttpConnections);
        listen.Use(next => async connection =>
        {
            using var place = places.Enter(connection.Abort, out bool gaveWay);
            if (gaveWay)
            {
                metrics.Refused(Refusals.Crowded);
            }

            await next(connection).ConfigureAwait(false);
        });
    }
}
