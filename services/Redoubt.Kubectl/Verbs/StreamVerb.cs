using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt stream</c>.</summary>
internal sealed class StreamVerb : Verb
{
    private static readonly Option<string?> Tables = SharedOptions.SnapshotTables<string?>();

    public override string Name => "stream";

    public override string Details => "A stream is a ChangeStream object: create, change and delete it with kubectl.";

    public override IReadOnlyList<string> Examples =>
        ["stream list --cluster shop", "stream status orders", "stream snapshot orders --tables customers"];

    public override IReadOnlyList<VerbAction> Actions =>
    [
        new("list", "", "--cluster shop", [Options.Output]),
        new("status", "STREAM", "orders -o json", [Options.Output]),
        new("snapshot", "STREAM", "orders --tables customers", [Tables]),
    ];

    public override string ActionKind => ChangeStream.Plural;

    public override string SecondWord => "STREAM";

    /// <summary>A table of streams.</summary>
    public static string Format(IEnumerable<ChangeStream> streams) => Table.Format(
    [
        ["STREAM", "CLUSTER", "STATUS", "TABLES", "POSITION", "LAG SECONDS", "LAG BYTES"],
        .. streams.Select(s => new[]
        {
            s.Name(), s.Spec.Cluster, s.Status?.Phase, Number(s.Status?.TableCount), s.Status?.Position, Number(s.Status?.LagSeconds),
            Number(s.Status?.LagBytes),
        }),
    ]);

    public override async Task<int> RunAsync(Invocation invocation)
    {
        await ((invocation.Name, invocation.SecondWord) switch
        {
            ("list", null) => ListAsync(invocation),
            ("list", var word) => throw PluginException.Usage($"stream list takes no name; write kubectl redoubt stream status {word}."),
            (_, null) =>
                throw PluginException.Usage($"Which stream? Write kubectl redoubt stream {invocation.Name} STREAM."),
            ("status", var name) => ShowAsync(invocation, name),
            (_, var name) => RequestSnapshotAsync(invocation, name),
        });
        return 0;
    }

    private static string? Number(long? value) => value?.ToString(CultureInfo.InvariantCulture);

    private static async Task ListAsync(Invocation invocation)
    {
        var api = await invocation.ApiAsync();
        var streams = await invocation.OfClusterAsync(await api.StreamsAsync(), s => s.Spec.Cluster);
        Console.WriteLine(invocation.IsJson ? JsonOutput.Of(streams) : Format(streams));
    }

    private static async Task<ChangeStream> FindAsync(ClusterApi api, string name) =>
        await api.FindAsync<ChangeStream>(ChangeStream.Plural, name) ?? throw new PluginException(
            $"There is no ChangeStream {UserText.Quote(name)} in namespace {api.Namespace}; {Advice.Of("stream list")} shows all.");

    private static async Task RequestSnapshotAsync(Invocation invocation, string name)
    {
        List<SqlTableName> tables;
        try
        {
            tables = invocation.Has(Tables) ? [.. SqlTableName.ParseList(invocation.Value(Tables) ?? "").Distinct()] : [];
        }
        catch (FormatException e)
        {
            throw PluginException.Usage($"--tables {e.Message}.");
        }

        var api = await invocation.ApiAsync();
        var stream = await FindAsync(api, name);
        invocation.RequireCluster(name, stream.Spec.Cluster);
        if (tables.Find(table => !MayHave(stream, table)) is { } other)
        {
            throw new PluginException(
                $"Stream {name} has no table {UserText.Quote(other.ToString())}; {Advice.Of($"stream status {name} list")}s its tables.");
        }

        var requests = new JsonObject();
        foreach (var (key, value) in SnapshotRequest.For(tables.Select(table => table.ToString())))
        {
            requests[key] = value;
        }

        await api.PatchAsync(ChangeStream.Plural, name, new JsonObject { ["spec"] = new JsonObject { ["snapshotRequests"] = requests } });
        if ((await FindAsync(api, name)).Spec.SnapshotRequests is null)
        {
            throw new PluginException("The CRD of ChangeStream has no spec.snapshotRequests; upgrade the operator first.");
        }

        Console.WriteLine($"Requested a new snapshot; see {Advice.Of($"stream status {name}")}");
    }

    /// <summary>A status lists only so many tables. The stream itself reports a request for a table that it lacks.</summary>
    private static bool MayHave(ChangeStream stream, SqlTableName table)
    {
        var listed = stream.Status?.Tables?.Where(known => known.Topic is not null).Select(known => known.Name).ToList() ?? [];
        return stream.Status?.TableCount != listed.Count
            || listed.Concat(stream.Spec.Tables ?? []).Any(known => SqlTableName.TryParse(known, out var parsed) && parsed == table);
    }

    private static async Task ShowAsync(Invocation invocation, string name)
    {
        var stream = await FindAsync(await invocation.ApiAsync(), name);
        invocation.RequireCluster(name, stream.Spec.Cluster);
        if (invocation.IsJson)
        {
            Console.WriteLine(JsonOutput.Of(stream));
            return;
        }

        var status = stream.Status ?? new ChangeStreamStatus();
        Console.WriteLine($"{name}: {status.Phase ?? "Unknown"}\n{status.Message ?? "The operator has not reported on it yet"}");
        if (status.Conditions?.FirstOrDefault(c => c is { Type: ChangeStreamStatus.SlotAtRisk, Status: "True" }) is { } risk)
        {
            Console.WriteLine(risk.Message);
        }

        var spec = stream.Spec;
        Console.WriteLine($"Format: {EventFormatText.Of(spec.IncludeSchema, spec.DecimalHandling, spec.SkipTruncates == true)}");
        Console.WriteLine($"\n{Format([stream])}");
        if (status.Tables is [_, ..] tables)
        {
            string?[][] rows =
                [["TABLE", "TOPIC", "STATE", "MESSAGE"], .. tables.Select(t => new[] { t.Name, t.Topic, t.State, t.Message })];
            int more = (status.TableCount ?? 0) - tables.Count(t => t.Topic is not null);
            Console.WriteLine($"\n{Table.Format(rows)}{(more > 0 ? $"\nand {Number(more)} more" : "")}");
        }
    }
}
