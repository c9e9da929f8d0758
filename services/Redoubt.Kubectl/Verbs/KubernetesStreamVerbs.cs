using System.Globalization;
using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary>Reads ChangeStreams, and writes their requests for snapshots. A result's document is that resource.</summary>
internal sealed class KubernetesStreamVerbs : StreamVerbs<KubernetesCall>
{
    public KubernetesStreamVerbs() =>
        Find("stream").Explain("A stream is a ChangeStream object: create, change and delete it with kubectl.");

    public static string Format(IEnumerable<ChangeStream> streams) => Table.Format(
        ["STREAM", "CLUSTER", "STATUS", "TABLES", "POSITION", "LAG SECONDS", "LAG BYTES"],
        streams.Select(s => new[]
        {
            s.Name(), s.Spec.Cluster, s.Status?.Phase, Number(s.Status?.TableCount), s.Status?.Position, Number(s.Status?.LagSeconds),
            Number(s.Status?.LagBytes),
        }));

    protected override async Task<Report> ListAsync(KubernetesCall call)
    {
        var streams = await call.OfClusterAsync(await (await call.ApiAsync()).StreamsAsync(), s => s.Spec.Cluster);
        return new Report(streams, Format(streams));
    }

    protected override async Task<Report> ShowAsync(KubernetesCall call, string name)
    {
        var stream = await FindAsync(call, name);
        var status = stream.Status ?? new ChangeStreamStatus();
        List<string> lines = [$"{name}: {status.Phase ?? "Unknown"}", status.Message ?? "The operator has not reported on it yet"];
        if (status.Conditions?.FirstOrDefault(c => c is { Type: ChangeStreamStatus.SlotAtRisk, Status: "True" }) is { } risk)
        {
            lines.Add(risk.Message);
        }

        var spec = stream.Spec;
        lines.Add($"Format: {EventFormatText.Of(spec.IncludeSchema, spec.DecimalHandling, spec.SkipTruncates == true)}");
        lines.Add($"\n{Format([stream])}");
        if (status.Tables is [_, ..] tables)
        {
            var rows = tables.Select(t => new[] { t.Name, t.Topic, t.State, t.Message });
            int more = (status.TableCount ?? 0) - tables.Count(t => t.Topic is not null);
            lines.Add($"\n{Table.Format(["TABLE", "TOPIC", "STATE", "MESSAGE"], rows)}{(more > 0 ? $"\nand {Number(more)} more" : "")}");
        }

        return new Report(stream, [.. lines]);
    }

    protected override async Task<Report> SnapshotAsync(KubernetesCall call, string name, List<SqlTableName> tables)
    {
        var stream = await FindAsync(call, name);
        if (tables.Find(table => !MayHave(stream, table)) is { } other)
        {
            throw CliException.NotFound(
                $"Stream {name} has no table {UserText.Quote(other.ToString())}",
                $"{Advice.Of($"stream status {name}")} lists its tables.");
        }

        var requests = new JsonObject();
        foreach (var (key, value) in SnapshotRequest.For(tables.Select(table => table.ToString())))
        {
            requests[key] = value;
        }

        var patch = new JsonObject { ["spec"] = new JsonObject { ["snapshotRequests"] = requests } };
        await (await call.ApiAsync()).PatchAsync(ChangeStream.Plural, name, patch);
        stream = await FindAsync(call, name);
        if (stream.Spec.SnapshotRequests is null)
        {
            throw new CliException("The CRD of ChangeStream has no spec.snapshotRequests", "upgrade the operator first.");
        }

        return new Report(stream, $"Requested a new snapshot; see {Advice.Of($"stream status {name}")}");
    }

    private static string? Number(long? value) => value?.ToString(CultureInfo.InvariantCulture);

    private static async Task<ChangeStream> FindAsync(KubernetesCall call, string name)
    {
        var api = await call.ApiAsync();
        var stream = await api.FindAsync<ChangeStream>(ChangeStream.Plural, name) ?? throw CliException.NotFound(
            $"There is no ChangeStream {UserText.Quote(name)} in namespace {api.Namespace}", $"{Advice.Of("stream list")} shows all.");
        call.RequireCluster(name, stream.Spec.Cluster);
        return stream;
    }

    /// <summary>A status lists only so many tables. The stream itself reports a request for a table that it lacks.</summary>
    private static bool MayHave(ChangeStream stream, SqlTableName table)
    {
        var listed = stream.Status?.Tables?.Where(known => known.Topic is not null).Select(known => known.Name).ToList() ?? [];
        return stream.Status?.TableCount != listed.Count
            || listed.Concat(stream.Spec.Tables ?? []).Any(known => SqlTableName.TryParse(known, out var parsed) && parsed == table);
    }
}
