using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Mvc;
using Prometheus;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Wal;

namespace Redoubt.Storage.Hosting;

/// <summary>What people and the operator see over HTTP: docs/processes.md. And drills, when they are allowed.</summary>
internal static class StatusEndpoints
{
    public static void Map(WebApplication app, SegmentHost host, StorageMetrics metrics, StorageOptions options, ILogger logger)
    {
        app.MapGet("/healthz", () => Results.Text("ok\n"));
        app.MapGet("/readyz", () =>
        {
            var failed = host.Segments.Select(s => s.State()).FirstOrDefault(s => s.State == "failed");
            return failed is null
                ? Results.Text("ok\n")
                : Results.Text($"group {failed.Segment.Group}: {failed.Message}\n", statusCode: StatusCodes.Status503ServiceUnavailable);
        });
        app.MapGet("/status", () => Results.Json(StatusOf(host), StatusJson.Default.ProcessStatus));
        app.MapGet("/metrics", async context =>
        {
            context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
            await metrics.Registry.CollectAndExportAsTextAsync(context.Response.Body, context.RequestAborted).ConfigureAwait(false);
        });
        if (options.Drills)
        {
            MapDrills(app, host, logger);
        }
    }

    private static void MapDrills(WebApplication app, SegmentHost host, ILogger logger)
    {
        app.MapPost("/drill/{what}", ([FromRoute] string what, HttpContext context) =>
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

            host.Segments.ForEach(s => s.Log.PretendFull = host.Drills.Full);
            logger.Drill(what);
            return Results.Text("ok\n");
        });
    }

    private static ProcessStatus StatusOf(SegmentHost host)
    {
        var segments = host.Segments.Select(s => s.State()).Select(s => new SegmentStatus(
            (int)s.Segment.Group, s.Epoch, new Lsn(s.Scl).ToString(), new Lsn(s.Applied).ToString(), new Lsn(s.Vdl).ToString(), s.State, s.Message,
            host.Segments[(int)s.Segment.Group].IsQuarantined,
            s.Hydrating ? new HydrationStatus(s.HydratedPages, s.PagesToHydrate, host.Segments[(int)s.Segment.Group].HydrationProblem) : null,
            host.Segments[(int)s.Segment.Group].Archive is { State: var a }
                ? new ArchiveStatus(new Lsn(a.End).ToString(), new Lsn(a.At).ToString(), a.LastCommit, a.IsWriter, a.LagMs, a.Bytes, new Lsn(a.Base).ToString(), a.Problem) : null,
            s.Disk, s.Membership, StandingOf(s))).ToArray();
        string state = segments.Any(s => s.State == "failed") ? "failed"
            : segments.FirstOrDefault(s => s.State != "complete")?.State ?? "ready";
        var room = host.Disk.Room;
        return new ProcessStatus(
            host.Name, host.Zone, host.Index, state, segments, new DiskStatus(room.Total, room.Free, room.State.ToString().ToLowerInvariant(), room.Message));
    }

    private static string StandingOf(SegmentState state) => state switch
    {
        { Configuration: null, Joined: true } => "unconfigured",
        { Configuration.Next.Count: > 0 } => "changing",
        { Vote: null } => "learner",
        _ => "member",
    };
}

/// <summary>The JSON of <c>/status</c>.</summary>
internal sealed record ProcessStatus(string Name, string Zone, int Index, string State, SegmentStatus[] Segments, DiskStatus Disk);

/// <summary>One segment in it.</summary>
internal sealed record SegmentStatus(int Group, ulong Epoch, string Scl, string AppliedLsn, string Vdl, string State, string Message, bool Quarantined, HydrationStatus? Hydrating, ArchiveStatus? Archive,
    string Disk, ulong Generation, string Membership);

/// <summary>How many pages of what a volume is made from are copied, how many there are, about, and why it does not get on; null: it does.</summary>
internal sealed record HydrationStatus(ulong Pages, ulong Of, string? Problem);

/// <summary>How far the group's archive is, as this copy knows it; all but <paramref name="End"/> is known to the copy that writes it.</summary>
internal sealed record ArchiveStatus(string End, string At, DateTimeOffset? LastCommit, bool IsWriter, long LagMs, long Bytes, string Base, string? Problem);

/// <summary>Room on the disk that it uses (bytes).</summary>
internal sealed record DiskStatus(long Total, long Free, string State, string Message);

[JsonSerializable(typeof(ProcessStatus))]
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
internal sealed partial class StatusJson : JsonSerializerContext;
