using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Serialization;
using Redoubt.Compute.Life;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Postgres;
using Redoubt.Wal;

namespace Redoubt.Compute.Http;

/// <summary>/healthz, /readyz, /status (docs/processes.md).</summary>
public static class StatusEndpoints
{
    public static void MapStatus(this IEndpointRouteBuilder routes, string name, AgentStatus status, AgentMetrics metrics)
    {
        routes.MapGet("/healthz", () => Results.Text("ok\n"));
        routes.MapGet("/readyz", () => IsReady(status)
            ? Results.Text("ready\n")
            : Results.Text($"{status.State}: {Reason(status, status.Parameters)}\n", statusCode: StatusCodes.Status503ServiceUnavailable));
        routes.MapGet("/status", () => Results.Json(Document(name, status, metrics), StatusJson.Default.StatusDocument));
    }

    private static bool IsReady(AgentStatus status) => status.State == "ready" && (status.Replica is not null || status.Writer?.HasWriteQuorum == true);

    private static string Reason(AgentStatus status, ParametersJudgement parameters) => status.State != "ready" ? string.Join("; ", new[] { status.Message, status.Follow?.Problem ?? "" }.Where(m => m.Length > 0))
        : Waiting(status) is { } waiting ? waiting
        : status.Replica is null && status.Writer?.HasWriteQuorum != true ? "commits cannot reach a write quorum"
        : string.Join("; ", parameters.Rejected.Select(p => $"not in force: {p}").Append(status.AdministrationProblem).Append(status.DeclarationProblem).Append(status.TlsProblem)
            .Append(status.Writer?.MayGrow == false ? "storage is nearly full: tables do not grow" : "").Append(status.Follow?.Problem ?? "").Append(status.Message).Where(m => m.Length > 0));

    /// <summary>What waits for a write quorum longer than a commit ever should; null when nothing does.</summary>
    private static string? Waiting(AgentStatus status)
    {
        if (status.Gate?.Waiting is not { Since: > 0 } waiting || Stopwatch.GetElapsedTime(waiting.Since) is not { TotalSeconds: > 1 } age)
        {
            return null;
        }

        return string.Create(CultureInfo.InvariantCulture, $"waiting for a quorum since {DateTime.UtcNow - age:HH:mm:ss} UTC ({waiting.Commits} commits)");
    }

    private static StatusDocument Document(string name, AgentStatus status, AgentMetrics metrics)
    {
        var writer = status.Writer;
        var parameters = status.Parameters; // Once: it may be replaced meanwhile.
        var streams = writer?.Streams.SelectMany(g => g).ToArray() ?? [];
        return new StatusDocument(
            name,
            status.IsReplica ? "replica" : "primary",
            status.State,
            Reason(status, parameters),
            status.Epoch,
            new Lsn(writer?.Vdl ?? status.Replica?.Vdl ?? 0).ToString(),
            status.Replica?.ReplayLsn.ToString(),
            status.Replica?.LagBytes,
            status.Replica?.LagMs,
            status.Follow is { } follow ? new FollowDocument(follow.Place, follow.LagMs, follow.Problem) : null,
            status.PostgresPid,
            status.StartedMs,
            status.PendingRestart,
            parameters.Rejected,
            parameters.Hash,
            status.AdministrationProblem,
            status.DeclarationProblem,
            status.TlsProblem,
            status.LastWords,
            status.EarlierLogBytes + streams.Sum(s => s.BytesSent),
            (long)metrics.Pages.Bytes.Value,
            [.. streams.Select(s => new SegmentDocument(
                s.Segment.Name,
                s.Segment.Group,
                new Lsn(writer!.Scl(s.Segment.Group, s.Segment.Copy)).ToString(),
                new Lsn(s.Applied).ToString(),
                s.IsConnected))]);
    }
}

internal sealed record StatusDocument(
    string Name,
    string Role,
    string State,
    string Message,
    ulong Epoch,
    string Vdl,
    string? ReplayLsn,
    ulong? LagBytes,
    double? LagMs,
    FollowDocument? Follow,
    int PostgresPid,
    IReadOnlyDictionary<string, long> StartedMs,
    IReadOnlyList<string> PendingRestart,
    IReadOnlyList<RejectedParameter> ParametersRejected,
    string ParametersHash,
    string AdministrationProblem,
    string DeclarationProblem,
    string TlsProblem,
    string LastWords,
    long LogBytesSent,
    long PageBytesReceived,
    IReadOnlyList<SegmentDocument> Segments);

internal sealed record FollowDocument(string Place, long LagMs, string? Problem);

internal sealed record SegmentDocument(string Name, int Group, string Scl, string AppliedLsn, bool Connected);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(StatusDocument))]
internal sealed partial class StatusJson : JsonSerializerContext;
