using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Redoubt.Control.Postgres;

namespace Redoubt.Cli.Local;

/// <summary>Asks every process for its /status and makes one picture of the cluster.</summary>
internal sealed class StatusReader : IDisposable
{
    private const string Unreached = "compute does not reach it";
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(1500);
    private readonly HttpClient _http = new() { Timeout = Patience };

    /// <summary>The cluster as it is now.</summary>
    /// <param name="spec">What it is.</param>
    /// <param name="processes">Storage in index order, then compute.</param>
    /// <param name="replicas">Replicas.</param>
    /// <param name="port">Where PostgreSQL listens.</param>
    public async Task<ClusterStatus> ReadAsync(ClusterSpec spec, IReadOnlyList<ManagedProcess> processes, IReadOnlyList<ManagedProcess> replicas, int port)
    {
        var asked = replicas.Select(AskAsync).ToArray();
        var status = Assemble(spec, processes, port, await Task.WhenAll(processes.Select(AskAsync)));
        return WithReplicas(status, replicas, await Task.WhenAll(asked));
    }

    /// <summary>
    /// The cluster while it starts, with as little asked as can be, because every request costs the start: compute, and storage only when compute is
    /// ready without all copies.
    /// </summary>
    public async Task<ClusterStatus> ReadStartingAsync(ClusterSpec spec, IReadOnlyList<ManagedProcess> processes, IReadOnlyList<ManagedProcess> replicas, int port)
    {
        var compute = await IsListeningAsync(processes[^1]) ? await AskAsync(processes[^1]) : null;
        bool ready = Text(compute, "state") == "ready";
        if (ready && (replicas.Count > 0 || !AllCopiesFollow(compute!, spec)))
        {
            return await ReadAsync(spec, processes, replicas, port);
        }

        return Assemble(spec, processes, port, [.. processes.SkipLast(1).Select(_ => ready ? new JsonObject { ["state"] = "ready" } : null), compute]);
    }

    /// <summary>The role that a process says it has, and its state; null: it does not answer.</summary>
    public async Task<(string? Role, string? State)?> SaysAsync(ManagedProcess process) =>
        await IsListeningAsync(process) && await AskAsync(process) is { } document ? (Text(document, "role"), Text(document, "state")) : null;

    /// <summary>Why a process says that it failed; null: it does not.</summary>
    public async Task<string?> FailureAsync(ManagedProcess process) =>
        await IsListeningAsync(process) && await AskAsync(process) is { } document && Text(document, "state") == "failed" ? Text(document, "message") : null;

    /// <summary>Bytes that a replica is behind; null: it does not say.</summary>
    public async Task<long?> LagAsync(ManagedProcess replica) =>
        await AskAsync(replica) is { } document && Text(document, "state") == "ready" ? (long)Number(document, "lagBytes") : null;

    /// <summary>Milliseconds that a replica is behind; null: it is not ready.</summary>
    public async Task<double?> LagMsAsync(ManagedProcess replica) =>
        await AskAsync(replica) is { } document && Text(document, "state") == "ready" && document["lagMs"] is JsonValue lag && lag.TryGetValue(out double ms) ? ms : null;

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    /// <summary>True when every copy of every group has all of the log, in the eyes of compute.</summary>
    private static bool AllCopiesFollow(JsonObject compute, ClusterSpec spec) =>
        compute["segments"] is JsonArray segments && segments.Count == spec.Copies * spec.Groups
        && segments.All(s => s!["connected"]?.GetValue<bool>() == true && (spec.Groups > 1 || Text(s.AsObject(), "scl") == Text(compute, "vdl")));

    private static ClusterStatus Assemble(ClusterSpec spec, IReadOnlyList<ManagedProcess> processes, int port, JsonObject?[] documents)
    {
        var compute = documents[processes.Count - 1];
        var cutOff = CutOff(compute);
        var members = processes.Select((process, i) => Describe(process, documents[i], cutOff)).ToList();
        var (phase, message) = Judge(spec, members);
        return new ClusterStatus
        {
            Name = spec.Name,
            Phase = phase,
            Message = message,
            Epoch = Number(compute, "epoch"),
            Vdl = Text(compute, "vdl"),
            SupervisorPid = Environment.ProcessId,
            Postgres = spec.Postgres,
            Copies = spec.Copies,
            WriteQuorum = spec.WriteQuorum,
            ReadQuorum = spec.ReadQuorum,
            Groups = spec.Groups,
            Endpoints = new ClusterStatus.Addresses(LocalDatabase.Uri($"{port}"), []),
            Processes = [members[^1], .. members[..^1]],
            Network = new ClusterStatus.Traffic((long)Number(compute, "logBytesSent"), (long)Number(compute, "pageBytesReceived")),
        };
    }

    /// <summary>Adds the replicas. One that is not ready makes a cluster degraded that is ready otherwise.</summary>
    private static ClusterStatus WithReplicas(ClusterStatus status, IReadOnlyList<ManagedProcess> replicas, JsonObject?[] documents)
    {
        if (replicas.Count == 0)
        {
            return status;
        }

        var members = replicas.Select((replica, i) => Describe(replica, documents[i], [])).ToList();
        var missing = members.Where(m => m.State != "ready").ToList();
        return status with
        {
            Phase = status.Phase == "Ready" && missing.Count > 0 ? "Degraded" : status.Phase,
            Message = status.Phase == "Ready" && missing.Count > 0 ? string.Join("; ", missing.Select(m => $"{m.Name} is {m.State}{(m.Message is { } why ? $": {why}" : "")}")) : status.Message,
            Endpoints = status.Endpoints! with { Replicas = [.. replicas.Select(r => LocalDatabase.Uri(r.Is.Environment["REDOUBT_PORT"]))] },
            Processes = [status.Processes[0], .. members, .. status.Processes.Skip(1)],
        };
    }

    /// <summary>Whether anybody listens, without the cost of a failed request.</summary>
    public static async Task<bool> IsListeningAsync(ManagedProcess process)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var attempt = new SocketAsyncEventArgs { RemoteEndPoint = IPEndPoint.Parse(process.Is.Http) };
        var done = new TaskCompletionSource();
        attempt.Completed += (_, _) => done.TrySetResult();
        if (socket.ConnectAsync(attempt))
        {
            await done.Task;
        }

        return attempt.SocketError == SocketError.Success;
    }

    private async Task<JsonObject?> AskAsync(ManagedProcess process)
    {
        if (process.Pid is null)
        {
            return null;
        }

        try
        {
            return JsonNode.Parse(await _http.GetByteArrayAsync($"http://{process.Is.Http}/status"))?.AsObject();
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException or JsonException or IOException)
        {
            return null;
        }
    }

    private static ClusterStatus.Member Describe(ManagedProcess process, JsonObject? document, HashSet<(string Name, uint Group)> cutOff)
    {
        string state = process.State switch
        {
            "running" => document is null ? "starting" : Text(document, "state") ?? "starting",
            "waiting" => "restarting",
            var other => other,
        };
        return new ClusterStatus.Member
        {
            Name = process.Is.Name,
            Role = process.Is.Role,
            Zone = process.Is.Zone,
            Pid = process.Pid,
            PostgresPid = document?["postgresPid"] is JsonValue pid && pid.TryGetValue(out int value) && value > 0 ? value : null,
            State = state,
            Message = Text(document, "message") ?? process.Failure,
            Restarts = process.Restarts,
            DataDir = process.Is.DataDir,
            Uri = process.Is.Role == "replica" ? LocalDatabase.Uri(process.Is.Environment["REDOUBT_PORT"]) : null,
            AsOf = process.Is.AsOf,
            ReplayLsn = Text(document, "replayLsn"),
            LagBytes = document?["lagBytes"] is JsonValue ? (long)Number(document, "lagBytes") : null,
            LagMs = document?["lagMs"] is JsonValue lag && lag.TryGetValue(out double ms) ? ms : null,
            Follows = document?["follow"] is JsonObject follow ? new ClusterStatus.Following(Text(follow, "place") ?? "", (long)Number(follow, "lagMs"), Text(follow, "problem")) : null,
            Metrics = $"http://{process.Is.Http}/metrics",
            Endpoint = process.Is.Endpoint,
            Segments = process.Is.Role != "storage" ? null
                : document?["segments"]?.AsArray().Select(s => DescribeSegment(process.Is.Name, s!.AsObject(), cutOff)).ToList() ?? [],
            Disk = document?["disk"] is JsonObject disk
                ? new ClusterStatus.DiskRoom((long)Number(disk, "total"), (long)Number(disk, "free"), Text(disk, "state") ?? "ample", Text(disk, "message")) : null,
            ParametersRejected = document?["parametersRejected"] is JsonArray { Count: > 0 } rejected ? [.. rejected.Select(r => DescribeRejected(r!.AsObject()))] : null,
            ParametersHash = Text(document, "parametersHash"),
            StartedMs = document?["startedMs"] is JsonObject stages
                ? stages.Where(s => s.Value is JsonValue v && v.TryGetValue(out double _)).ToDictionary(s => s.Key, s => s.Value!.GetValue<double>())
                : null,
        };
    }

    private static RejectedParameter DescribeRejected(JsonObject parameter) =>
        new(Text(parameter, "name") ?? "", Text(parameter, "value") ?? "", Text(parameter, "reason") ?? "");

    private static ClusterStatus.Segment DescribeSegment(string process, JsonObject segment, HashSet<(string Name, uint Group)> cutOff)
    {
        uint group = (uint)Number(segment, "group");
        string state = Text(segment, "state") ?? "failed";

        // A copy that is cut off does not know what it misses.
        bool unheard = state == "complete" && cutOff.Contains((process, group));
        return new ClusterStatus.Segment(
            group, Text(segment, "scl") ?? "0/0", Text(segment, "appliedLsn") ?? "0/0", unheard ? "behind" : state, unheard ? Unreached : Text(segment, "message"),
            segment["hydrating"] is JsonObject hydrating ? new ClusterStatus.Hydration((long)Number(hydrating, "pages"), (long)Number(hydrating, "of"), Text(hydrating, "problem")) : null,
            segment["archive"] is JsonObject archive
                ? new ClusterStatus.ArchiveState(Text(archive, "end") ?? "0/0", archive["isWriter"]?.GetValue<bool>() == true, (long)Number(archive, "lagMs"), Text(archive, "problem")) : null);
    }

    /// <summary>The copies that a ready compute has no stream to.</summary>
    private static HashSet<(string Name, uint Group)> CutOff(JsonObject? compute) =>
        Text(compute, "state") == "ready" && compute!["segments"] is JsonArray segments
            ? [.. segments.Where(s => s!["connected"]?.GetValue<bool>() == false).Select(s => (Text(s!.AsObject(), "name") ?? "", (uint)Number(s.AsObject(), "group")))]
            : [];

    private static (string Phase, string? Message) Judge(ClusterSpec spec, List<ClusterStatus.Member> members)
    {
        var compute = members[^1];
        var storage = members[..^1];
        var down = storage.Where(s => s.State != "ready").Select(s => s.Disk is { State: "full", Message: { } why } ? $"{s.Name} ({why})" : s.Name).ToList();
        down.AddRange(storage.Where(m => m.State == "ready" && m.Segments?.Any(s => s.Message == Unreached) == true).Select(m => $"{m.Name} ({Unreached})"));
        bool quorum = storage.Count - down.Count >= spec.WriteQuorum;
        if (compute.State is "failed" or "fenced")
        {
            return ("Failed", $"compute is {compute.State}: {compute.Message ?? "see its log"}");
        }

        if (compute.State == "ready")
        {
            return !quorum ? ("Unavailable", $"{compute.Message ?? $"commits wait for {spec.WriteQuorum} copies"}; down: {string.Join(", ", down)}")
                : down.Count > 0 ? ("Degraded", $"down: {string.Join(", ", down)}")
                : storage.SelectMany(m => (m.Segments ?? []).Select(s => (m.Name, Segment: s))).FirstOrDefault(s => s.Segment.State != "complete") is { Name: { } name } found
                    ? ("Degraded", $"{name} is {found.Segment.State} in group {found.Segment.Group}{(found.Segment.Message is { } why ? $": {why}" : "")}")
                : storage.FirstOrDefault(s => s.Disk?.Message is not null) is { } crowded ? ("Degraded", $"{crowded.Name}: {crowded.Disk!.Message}")
                : ("Ready", string.Join("; ", new[] { Following(spec, compute), compute.Message, Copying(storage), NotArchiving(storage) }.OfType<string>()) is { Length: > 0 } said ? said : null);
        }

        return (compute.State is "stopped" or "isolated" ? "Unavailable" : "Starting", compute.Message ?? $"compute is {compute.State}");
    }

    /// <summary>What a cluster without a primary follows; null: it has one.</summary>
    private static string? Following(ClusterSpec spec, ClusterStatus.Member compute) => compute.Follows is not { } follows ? null : string.Create(
        CultureInfo.InvariantCulture, $"follows {follows.Place}, {follows.LagMs / 1000.0:0.0} s behind it; read-only until ./redoubt promote --name {spec.Name}");

    /// <summary>How far a cluster that is made from a snapshot is; null: it is whole.</summary>
    private static string? Copying(List<ClusterStatus.Member> storage)
    {
        var missing = storage.SelectMany(m => m.Segments ?? []).Select(s => s.Hydrating).OfType<ClusterStatus.Hydration>().ToList();
        return missing.Count == 0 ? null : $"copying pages of what it is made from: {100 * missing.Sum(h => h.Pages) / Math.Max(1, missing.Sum(h => h.Of))} %"
            + (missing.Select(h => h.Problem).FirstOrDefault(p => p is not null) is { } problem ? $"; it does not get on: {problem}" : "");
    }

    /// <summary>Why the archive does not get on; null: it does, or there is none.</summary>
    private static string? NotArchiving(List<ClusterStatus.Member> storage) =>
        storage.SelectMany(m => m.Segments ?? []).Select(s => s.Archive?.Problem).FirstOrDefault(p => p is not null) is { } problem ? $"nothing is archived: {problem}" : null;

    private static string? Text(JsonObject? document, string name) => document?[name] is JsonValue value && value.TryGetValue(out string? text) && text.Length > 0 ? text : null;

    private static ulong Number(JsonObject? document, string name) => document?[name] is JsonValue value && value.TryGetValue(out ulong number) ? number : 0;
}
