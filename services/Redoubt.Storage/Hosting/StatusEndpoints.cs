using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Prometheus;
using Redoubt.Control.Status;
using Redoubt.Processes;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Nodes;
using Redoubt.Storage.Tenants;
using Redoubt.Storage.Volumes;
using Redoubt.Wal;

namespace Redoubt.Storage.Hosting;

/// <summary>What people and the operator see over HTTP: docs/reference/configuration.md. And drills, when they are allowed.</summary>
internal static class StatusEndpoints
{
    /// <summary>Maps the node's routes and its tenants'. A shared node has those of each tenant under <c>/tenants/VOLUME</c>.</summary>
    public static void Map(WebApplication app, StorageNode node, TenantTable tenants, bool isSeedingServer = false)
    {
        var dedicated = tenants.Dedicated;
        app.MapGet("/healthz", () => Results.Text("ok\n"));
        app.MapGet("/metrics", context => ExportAsync(context, node.Metrics.Registry, dedicated?.Metrics.Registry));
        if (dedicated is null)
        {
            app.MapGet("/readyz", () => Results.Text("ok\n"));
            app.MapGet("/tenants/{volume}/metrics", context => Find(context) is { } tenant ? ExportAsync(context, tenant.Metrics.Registry) : Results.NotFound().ExecuteAsync(context));
        }

        string prefix = dedicated is null ? "/tenants/{volume}" : "";
        app.MapGet(prefix + "/readyz", Answer((tenant, host, _) => Readiness(tenant, host, IsSeeding(tenant))));
        app.MapGet(prefix + "/status", Answer((tenant, host, _) =>
            host is not null ? Results.Json(StatusOf(host), StatusJson.Storage)
            : IsSeeding(tenant) ? Results.Json(SeedingOf(tenant, node), StatusJson.Storage)
            : Unavailable(tenant.Refusal)));
        if (node.Options.Drills)
        {
            app.MapPost(prefix + "/drill/{what}", Answer((tenant, host, context) =>
                !MayDrill(context.Request, node.Options.DrillTokenFile) ? Results.StatusCode(StatusCodes.Status403Forbidden)
                : host is null ? Unavailable(tenant.Refusal) : Drill((string)context.GetRouteValue("what")!, context, host, tenant.Logger)));
        }

        Tenant? Find(HttpContext context) => dedicated ?? tenants.Find((string)context.GetRouteValue("volume")!);

        bool IsSeeding(Tenant tenant) => isSeedingServer || tenant.State == TenantState.Restoring;

        RequestDelegate Answer(Func<Tenant, OpenTenant?, HttpContext, IResult> answer) => context =>
        {
            var tenant = Find(context);
            var host = isSeedingServer ? null : tenant?.TryEnter();
            try
            {
                return (tenant is null ? Results.NotFound() : answer(tenant, host, context)).ExecuteAsync(context);
            }
            finally
            {
                if (host is not null)
                {
                    tenant!.Exit();
                }
            }
        };
    }

    private static IResult Unavailable(string why) => Results.Text($"{why}\n", statusCode: StatusCodes.Status503ServiceUnavailable);

    private static IResult Readiness(Tenant tenant, OpenTenant? host, bool isSeeding) =>
        host is null ? Unavailable(isSeeding ? tenant.Progress.Report.Describe() : tenant.Refusal)
        : host.Segments.Select(s => s.State()).FirstOrDefault(s => s.State == SegmentStates.Failed) is { } failed
            ? Unavailable($"group {failed.Segment.Group}: {failed.Message}")
            : Results.Text("ok\n");

    /// <summary>What a copy answers that is still making its segments from an archive or a snapshot.</summary>
    private static StorageReport SeedingOf(Tenant tenant, StorageNode node) => new()
    {
        Name = tenant.Root.Name,
        Zone = node.Options.Zone,
        Index = tenant.Root.Index,
        State = ProcessStates.Restoring,
        Seeding = tenant.Progress.Report,
        Disk = ReportOf(node.Space),
    };

    private static async Task ExportAsync(HttpContext context, params CollectorRegistry?[] registries)
    {
        context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        foreach (var registry in registries.OfType<CollectorRegistry>())
        {
            await registry.CollectAndExportAsTextAsync(context.Response.Body, context.RequestAborted).ConfigureAwait(false);
        }
    }

    private static bool MayDrill(HttpRequest request, string? tokenFile) => tokenFile is null
        || (File.Exists(tokenFile) && CryptographicOperations.FixedTimeEquals(
            [.. "Bearer "u8, .. File.ReadAllBytes(tokenFile)], Encoding.UTF8.GetBytes(request.Headers.Authorization.ToString())));

    private static IResult Drill(string what, HttpContext context, OpenTenant host, ILogger logger)
    {
        switch (what)
        {
            case "slow":
                if (!int.TryParse(context.Request.Query["ms"], NumberStyles.None, CultureInfo.InvariantCulture, out int ms) || ms > 60_000)
                {
                    return Results.Text("write /drill/slow?ms=0…60000\n", statusCode: StatusCodes.Status400BadRequest);
                }

                host.Drills.DelayMs = ms;
                break;
            case "partition":
                host.Drills.Partitioned = true;
                host.DropStreams();
                break;
            case "flap":
                if (!int.TryParse(context.Request.Query["ms"], NumberStyles.None, CultureInfo.InvariantCulture, out int flap) || flap is < 20 or > 60_000)
                {
                    return Results.Text("write /drill/flap?ms=20…60000\n", statusCode: StatusCodes.Status400BadRequest);
                }

                host.Drills.FlapMs = flap;
                break;
            case "archive":
                if (!Enum.TryParse<ArchiveFault>(context.Request.Query["fault"], ignoreCase: true, out var fault))
                {
                    return Results.Text($"write /drill/archive?fault= with one of {string.Join(", ", Enum.GetNames<ArchiveFault>())}\n", statusCode: StatusCodes.Status400BadRequest);
                }

                host.Drills.Archive = fault;
                break;
            case "fill":
                host.Drills.Full = true;
                break;
            case "heal":
                host.Drills.DelayMs = 0;
                host.Drills.FlapMs = 0;
                host.Drills.Partitioned = false;
                host.Drills.Full = false;
                host.Drills.Archive = ArchiveFault.None;
                break;
            default:
                return Results.Text("drills: slow?ms=, flap?ms=, partition, fill, archive?fault=, heal\n", statusCode: StatusCodes.Status404NotFound);
        }

        host.Volumes.ForEach(v => v.Segments.ForEach(s => s.Log.PretendFull = host.Drills.Full));
        host.Budget.Wake();
        logger.Drill(what);
        return Results.Text("ok\n");
    }

    private static StorageReport StatusOf(OpenTenant host)
    {
        SegmentReport[] segments = [.. host.Segments.Select(ReportOf)];
        return new StorageReport
        {
            Name = host.Name,
            Zone = host.Zone,
            Index = host.Index,
            State = segments.Any(s => s.State == SegmentStates.Failed) ? ProcessStates.Failed
                : segments.FirstOrDefault(s => s.State != SegmentStates.Complete)?.State ?? ProcessStates.Ready,
            Segments = segments,
            Disk = ReportOf(host.Disk) with
            {
                HeldForSlots = host.Segments.Sum(s => s.HeldForSlots),
                HeldForArchive = host.Segments.Sum(s => s.HeldForArchive),
                Reclaimable = host.Segments.Sum(s => s.ReclaimableBytes),
            },
            Branches = host.Branches.Report,
            Holdings = host.Branches.Holdings,
            History = HistoryOf(host),
            Reach = host.Segments[0].Window is null ? ReachOf(host) : null,
            Successor = SuccessorFile.Read(host.Folder)?.Volume,
        };
    }

    /// <summary>Null: the process keeps no history window.</summary>
    public static HistoryReport? HistoryOf(OpenTenant host) => host.Segments[0].Window?.Describe(ReachOf(host));

    /// <summary>The root's earliest point on this copy.</summary>
    public static HistoryReport ReachOf(OpenTenant host) =>
        host.Segments[0].Reach.Report(host.Segments.Max(s => s.Reach.Earliest), host.Segments.All(s => s.State().Joined));

    private static DiskReport ReportOf(DiskSpace disk)
    {
        var room = disk.Room;
        return new DiskReport(room.Total, room.Free, NameOf(room.State), room.Message) { LowBelow = disk.Thresholds(room.Total).Low };
    }

    private static SegmentReport ReportOf(Segment segment)
    {
        var s = segment.State();
        return new SegmentReport
        {
            Group = (int)s.Segment.Group,
            Epoch = (long)s.Epoch,
            Scl = new Lsn(s.Scl).ToString(),
            AppliedLsn = new Lsn(s.Applied).ToString(),
            Vdl = new Lsn(s.Vdl).ToString(),
            LogStart = new Lsn(s.LogStart).ToString(),
            Horizon = new Lsn(s.Horizon).ToString(),
            State = s.State,
            Message = s.Message,
            Quarantined = segment.IsQuarantined,
            IsScrubbed = segment.IsScrubbed,
            Hydrating = s.Hydrating ? new HydrationReport((long)s.HydratedPages, (long)s.PagesToHydrate, segment.RestoreProblem) : null,
            Archive = segment.Archive is not { State: var a } ? null : new ArchiveReport
            {
                End = new Lsn(a.End).ToString(),
                At = new Lsn(a.At).ToString(),
                LastCommit = a.LastCommit,
                IsWriter = a.IsWriter,
                LagMs = a.LagMs,
                Bytes = a.Bytes,
                Base = new Lsn(a.Base).ToString(),
                Problem = a.Problem,
                EstimatedRestoreSeconds = segment.Archive.Estimate?.WholeSeconds,
                IsMismatch = a.IsMismatch,
                Window = a.Health?.ToReport(),
            },
            Disk = s.Disk,
            Generation = (long)s.Membership,
            Membership = StandingOf(s),
            Run = (long?)s.History?.Runs.LastOrDefault()?.Id,
            DiskVersion = (long?)s.History?.Version,
            Rollback = s.Rollback.Length > 0 ? s.Rollback : null,
            Writer = s.Writer,
            Shards = segment.Core.Ledger.Status.ReportShards(),
            WriterSilentMs = (long)segment.Silence.Duration.TotalMilliseconds,
        };
    }

    private static string NameOf(DiskState state) => state switch
    {
        DiskState.Low => DiskStates.Low,
        DiskState.Tight => DiskStates.Tight,
        DiskState.Full => DiskStates.Full,
        _ => DiskStates.Ample,
    };

    private static string StandingOf(SegmentState state) => state switch
    {
        { Configuration: null, Joined: true } => MembershipStates.Unconfigured,
        { Configuration.Next.Count: > 0 } or { WantedGeneration: > 0 } => MembershipStates.Changing,
        { Configuration: not null, Unchecked: true } => MembershipStates.Checking,
        { Vote: null } => MembershipStates.Learner,
        _ => MembershipStates.Member,
    };
}
