using System.Diagnostics;
using System.Globalization;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Life;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Http;

/// <summary>/healthz, /readyz, /status (docs/reference/configuration.md).</summary>
public static class StatusEndpoints
{
    public static void MapStatus(this IEndpointRouteBuilder routes, string name, AgentStatus status, AgentMetrics metrics)
    {
        routes.MapGet("/healthz", () => Results.Text("ok\n"));
        routes.MapGet("/readyz", () => IsReady(status)
            ? Results.Text("ready\n")
            : Results.Text($"{status.State}: {Reason(status, status.Parameters)}\n", statusCode: StatusCodes.Status503ServiceUnavailable));
        routes.MapGet("/status", () => Results.Json(Document(name, status, metrics), StatusJson.Compute));
    }

    private static bool IsReady(AgentStatus status) =>
        status.IsReader || IsSleeping(status)
        || (status.State == ProcessStates.Ready && (status.Replica is not null || status.Writer?.HasWriteQuorum == true));

    /// <summary>Also while it falls asleep, and while it wakes in the usual time.</summary>
    private static bool IsSleeping(AgentStatus status) =>
        status.State is var state && (state == ProcessStates.Sleeping || status.Sleep.Shown(state) == ProcessStates.Sleeping);

    private static string Reason(AgentStatus status, ParametersJudgement parameters) =>
        IsSleeping(status) ? string.Join("; ", Problems(status, parameters).Where(m => m.Length > 0))
        : status.State != ProcessStates.Ready ? string.Join("; ", new[] { status.Message, status.Follow?.Problem ?? "" }.Where(m => m.Length > 0))
        : Waiting(status) is { } waiting ? waiting
        : !status.IsReader && status.Replica is null && status.Writer?.HasWriteQuorum != true ? "commits cannot reach a write quorum"
        : string.Join("; ", Problems(status, parameters)
            .Append(status.Writer?.MayGrow == false ? $"{status.WhyFull}: tables cannot grow" : "").Append(status.Follow?.Problem ?? "").Append(status.Message).Where(m => m.Length > 0));

    private static IEnumerable<string> Problems(AgentStatus status, ParametersJudgement parameters) =>
        parameters.Rejected.Select(p => $"not applied: {p}").Prepend(status.StandbyProblem)
            .Append(status.AdministrationProblem).Append(status.DeclarationProblem).Append(status.TlsProblem).Append(status.GatewayProblem)
            .Append(status.CustomMetrics.Problem ?? "");

    /// <summary>What waits for a write quorum longer than a commit ever should; null when nothing does.</summary>
    private static string? Waiting(AgentStatus status)
    {
        if (status.Gate?.Waiting is not { Since: > 0 } waiting || Stopwatch.GetElapsedTime(waiting.Since) is not { TotalSeconds: > 1 } age)
        {
            return null;
        }

        return string.Create(CultureInfo.InvariantCulture, $"waiting for a quorum since {DateTime.UtcNow - age:HH:mm:ss} UTC ({Plural.Of(waiting.Commits, "commit")})");
    }

    private static string[]? SlotsIn(string data)
    {
        try
        {
            return [.. VolumeMinimums.Slots(data).Select(slot => slot.Name).Order(StringComparer.Ordinal)];
        }
        catch (IOException)
        {
            return null; // a restart is replacing the directory
        }
    }

    internal static ComputeReport Document(string name, AgentStatus status, AgentMetrics metrics)
    {
        var writer = status.Writer;
        var parameters = status.Parameters; // Once: it may be replaced meanwhile.
        var streams = writer?.Streams.SelectMany(g => g).ToArray() ?? [];
        string state = status.Sleep.Shown(status.State);
        ulong? vdl = writer?.Vdl ?? status.Replica?.Vdl ?? (status.IsReplica ? null : status.LastVdl);
        return new ComputeReport
        {
            Name = name,
            Role = status.IsReplica ? ProcessRoles.Replica : ProcessRoles.Primary,
            State = state,
            SleepingMs = state == ProcessStates.Sleeping ? status.Sleep.SleepingMs ?? 0 : null,
            Drained = status.IsDrained ? true : null,
            UnsavedUnlogged = !status.IsReplica && status.HasUnsavedUnlogged?.Invoke() == true ? true : null,
            KnowsPageCopies = true,
            KeptAwakeBy = status.Sleep.KeptAwakeBy,
            Message = Reason(status, parameters),
            AwaitsQuorum = status.AwaitsQuorum || (state == ProcessStates.Ready && Waiting(status) is not null) ? true : null,
            EarliestLsn = status.EarliestLsn,
            Epoch = (long)status.Epoch,
            Vdl = vdl is null ? null : new Lsn(vdl.Value).ToString(),
            ReplayLsn = status.Replica?.ReplayLsn.ToString(),
            LagBytes = (long?)status.Replica?.LagBytes,
            LagMs = status.Replica?.LagMs,
            Promotion = status.Promotion,
            OrderNonce = status.Agent is null && !status.HasGateways ? null : status.OrderNonce,
            Follow = status.Follow is { } follow ? new FollowReport(follow.Place, follow.LagMs, follow.Problem) { Superseded = follow.Superseded } : null,
            Peer = status.Peer(),
            Import = status.Import,
            Upgrade = status.Upgrade,
            CharIsSigned = status.IsReplica ? null : UpgradeOptions.CharIsSignedHere,
            Architecture = status.Architecture,
            Slots = state is ProcessStates.Ready or ProcessStates.Sleeping && status.PrimaryData is { } data ? SlotsIn(data) : null,
            PostgresPid = status.PostgresPid,
            StartedMs = status.StartedMs,
            PendingRestart = status.PendingRestart,
            ParametersRejected = parameters.Rejected,
            ParameterWarnings = [.. status.ParameterWarnings, .. status.HasGateways ? status.GatewayWarnings : []],
            DisabledFeatures = status.DisabledFeatures,
            HeldSubscriptions = status.HeldSubscriptions,
            CollationMismatches = status.CollationMismatches,
            ParametersHash = parameters.Hash,
            AdministrationProblem = status.AdministrationProblem,
            DeclarationProblem = status.DeclarationProblem,
            DeclarationsReadAt = status.IsReplica ? null : status.Declarations?.ReadAt,
            DeclarationsMissing = status is { IsReplica: false, Declarations.Missing: [_, ..] missing } ? missing : null,
            ChangedBySql = status is { IsReplica: false, ChangedBySql.Count: > 0 } ? status.ChangedBySql : null,
            ScriptError = status.ScriptError,
            TlsProblem = status.TlsProblem,
            CustomMetricsProblem = status.CustomMetrics.Problem,
            StandbyProblem = status.StandbyProblem,
            LastWords = status.LastWords,
            LogBytesSent = status.EarlierLogBytes + streams.Sum(s => s.BytesSent),
            PageBytesReceived = (long)metrics.Pages.Bytes.Value,
            Segments =
            [
                .. streams.Select(s => new StreamReport
                {
                    Name = s.Segment.Name,
                    Group = s.Segment.Group,
                    Scl = new Lsn(writer!.Scl(s.Segment.Group, s.Segment.Copy)).ToString(),
                    AppliedLsn = new Lsn(s.Applied).ToString(),
                    Connected = s.IsReachable,
                }),
            ],
        };
    }
}
