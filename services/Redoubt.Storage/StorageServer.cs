using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Redoubt.Control.Values;
using Redoubt.Hosting;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Sockets;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Hosting;
using Redoubt.Storage.Nodes;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Rocks;

namespace Redoubt.Storage;

/// <summary>One whole storage process: segments, gRPC and HTTP. Also hosted in process by tests.</summary>
public sealed class StorageServer : IAsyncDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);
    private const int MaxHttpConnections = 64;
    private const int MaxHeaderBytes = 8 << 10;

    /// <summary>Of calls with one request, such as keys of pages or a history of truncations; streams have no end of their own.</summary>
    private const int MaxUnaryBytes = 4 << 20;

    private readonly WebApplication _app;
    private readonly SegmentHost _host;

    private readonly StreamServer _streams;
    private RestoreSource? _source;

    private StorageServer(WebApplication app, SegmentHost host, StreamServer streams, NodeMetrics metrics)
    {
        _app = app;
        _host = host;
        _streams = streams;
        Metrics = metrics;
    }

    internal SegmentHost Host => _host;

    internal StreamServer Streams => _streams;

    internal Refusals Refusals => _app.Services.GetRequiredService<Refusals>();

    internal StorageOptions Options => _app.Services.GetRequiredService<StorageOptions>();

    internal StorageNode Node { get; private init; } = null!;

    public NodeMetrics Metrics { get; }

    /// <summary>Where gRPC listens.</summary>
    public Uri GrpcEndpoint { get; private set; } = null!;

    /// <summary>Where HTTP listens.</summary>
    public Uri HttpEndpoint { get; private set; } = null!;

    /// <summary>Opens the data directory and starts listening.</summary>
    /// <exception cref="ConfigurationException">The configuration does not fit the volume.</exception>
    /// <exception cref="LogFiles.LogFormatException">The data directory cannot be used.</exception>
    /// <exception cref="IOException">A port is in use, or the disk fails.</exception>
    /// <exception cref="OperationCanceledException">The process was asked to stop during a restore, which resumes at the next start.</exception>
    public static async Task<StorageServer> StartAsync(StorageOptions options, CancellationToken cancellation = default)
    {
        // Nothing but what is named here: the usual builders read appsettings.json and watch the working directory, with all below it, for changes.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore();
        ConfigureLogging(builder.Logging, options);
        var (metrics, ofTenant) = (new NodeMetrics(), new StorageMetrics());
        StorageNode? node = null;
        builder.Services.AddSingleton(options).AddSingleton(options.Root).AddSingleton(_ => node!.Drills).AddSingleton(metrics);

        // Streams of log have no end of their own, and what is durable is acknowledged: nothing is worth waiting for.
        builder.Services.Configure<HostOptions>(o => o.ShutdownTimeout = StopTimeout);
        builder.Services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = LogFrame.MaxLength + (1 << 20);
            grpc.MaxSendMessageSize = null; // a prepared transaction's state may be as long as a record
            grpc.Interceptors.Add<GuardInterceptor>();
            grpc.IgnoreUnknownServices = false;
        });
        builder.Services.AddSingleton<GuardInterceptor>();
        if (options.OtlpEndpoint is { } otlp)
        {
            // Through the configuration: to an endpoint that is set in code the exporter does not append /v1/traces.
            builder.Configuration.AddOpenTelemetryVariables();
            builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] = otlp.OriginalString;
            builder.Services.AddOpenTelemetry()
                .ConfigureResource(r => r.AddService("redoubt-storage", serviceVersion: ProductVersion.Current, serviceInstanceId: $"{options.Volume}/{options.Name}").AddEnvironmentVariableDetector())
                .WithTracing(t => t.AddSource(StorageTracing.Name).AddOtlpExporter());
        }

        var limits = PortLimits.Of(options, Descriptors.Limit);
        var served = new ServedConnections(limits.Connections, metrics);
        StreamServer? streams = null;
        builder.Services.AddSingleton(s => new Refusals(metrics, s.GetRequiredService<ILoggerFactory>().CreateLogger("Redoubt.Storage")));
        builder.Services.AddSingleton<IConnectionListenerFactory>(
            s => new PortListenerFactory(() => streams!, limits, options.Tls, s.GetRequiredService<Refusals>(), s.GetRequiredService<ILoggerFactory>()));
        builder.WebHost.ConfigureKestrel(kestrel =>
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
            kestrel.Listen(new SegmentEndPoint(options.Listen), listen =>
            {
                listen.Protocols = HttpProtocols.Http2;
                if (options.Tls is { } identity)
                {
                    var refusals = kestrel.ApplicationServices.GetRequiredService<Refusals>();
                    listen.UseHttps(new TlsHandshakeCallbackOptions
                    {
                        OnConnection = _ => ValueTask.FromResult(identity.Current.ForServer(why => refusals.Add(Refusals.Certificate, why), admitsBranches: true)),
                        HandshakeTimeout = options.HelloTimeout,
                    });
                }
            });
            kestrel.Listen(options.HttpListen, listen =>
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
            });
        });

        RestoreSource? source = null;
        SegmentHost? host = null;
        SeedingServer? seeding = null;
        builder.Services.AddSingleton(_ => host!).AddSingleton(_ => host!.Branches.Service);
        var app = builder.Build();
        var logger = app.Services.GetRequiredService<ILoggerFactory>().CreateLogger("Redoubt.Storage");
        if (limits.Connections < options.MaxConnections)
        {
            logger.FewDescriptors(Descriptors.Limit, limits.Connections);
        }

        if (options.Tls is { } tls)
        {
            tls.Tell = logger.TlsFilesRefused;
            ofTenant.Certificate(tls);
        }

        try
        {
            node = new StorageNode(options.Node, metrics, logger);
            var drills = node.Drills;
            if (options.RestoreFile is { } restore && (source = RestoreSource.Open(restore, options.Root, drills)) is not null && Seeding.IsNeeded(options.Root))
            {
                var progress = new SeedingProgress(options.Shape.Groups);
                seeding = await SeedingServer.StartAsync(options.Root, progress, metrics, ofTenant, cancellation).ConfigureAwait(false);
                using var cache = new RocksCache(8 << 20);
                await Seeding.PrepareAsync(options.Root, source, cache, progress, logger, seeding.Stopping).ConfigureAwait(false);
            }

            host = new SegmentHost(node, options.Root, source, ofTenant, logger);
            streams = new StreamServer(options.Root, drills, served, () => host!, logger);
            var refusals = app.Services.GetRequiredService<Refusals>();
            app.Use(next => new GrpcDoor(next, refusals).InvokeAsync);
            app.MapGrpcService<SegmentGrpcService>();
            app.MapGrpcService<SnapshotGrpcService>();
            app.MapGrpcService<BranchGrpcService>();
            app.MapGrpcService<HistoryGrpcService>();
            app.MapGrpcService<LoadGrpcService>();
            StatusEndpoints.Map(app, host, metrics, ofTenant, options.Root, logger);
            await (seeding?.HandOverAsync(app, cancellation) ?? app.StartAsync(cancellation)).ConfigureAwait(false);
        }
        catch
        {
            host?.Dispose();
            source?.Dispose();
            node?.Dispose();
            await app.DisposeAsync().ConfigureAwait(false);
            throw;
        }
        finally
        {
            if (seeding is not null)
            {
                await seeding.DisposeAsync().ConfigureAwait(false);
            }
        }

        app.Lifetime.ApplicationStopping.Register(host.DropStreams);
        host.Start();
        var server = new StorageServer(app, host, streams, metrics) { _source = source, Node = node };
        var addresses = app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.ToArray();
        server.GrpcEndpoint = new Uri(addresses[0]);
        server.HttpEndpoint = new Uri(addresses[1]);
        logger.Started(options.Name, options.Zone, options.Index, options.Volume, addresses[0], addresses[1]);
        return server;
    }

    /// <summary>Completes when the process is asked to stop.</summary>
    public Task WaitForShutdownAsync() => _app.WaitForShutdownAsync();

    public async ValueTask DisposeAsync()
    {
        using (var soon = new CancellationTokenSource(StopTimeout))
        {
            await _app.StopAsync(soon.Token).ConfigureAwait(false);
        }

        _host.Dispose();
        _source?.Dispose();
        _streams.Stop();
        Node.Dispose();
        await _app.DisposeAsync().ConfigureAwait(false);
    }

    private static void ConfigureLogging(ILoggingBuilder logging, StorageOptions options)
    {
        logging.SetMinimumLevel(LogLevel.Information);
        logging.AddEventLines(options.JsonLogs);

        // A port in use is told in one sentence by Program.
        logging.AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);
        logging.AddFilter("Grpc", LogLevel.Critical);
        logging.AddFilter("Microsoft.AspNetCore.Server.Kestrel", LogLevel.Critical);
    }
}
