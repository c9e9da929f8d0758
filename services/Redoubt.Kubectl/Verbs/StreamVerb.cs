using System.CommandLine;
using System.Globalization;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Kubectl.CommandLine;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt stream</c>.</summary>
internal sealed class StreamVerb : Verb
{
    private static readonly Option<string> Cluster = Options.Value("--cluster", "NAME", "list: only the streams of this cluster.");

    public override string Name => "stream";

    public override string Summary => "List change streams, or show one with its tables.";

    public override string Details => "A stream is a ChangeStream object: create, change and delete it with kubectl.";

    public override IReadOnlyList<string> Examples => ["stream list --cluster shop", "stream status orders"];

    public override IReadOnlyList<Option> OwnOptions => [Cluster];

    public override IReadOnlyList<string> Actions => ["list", "status"];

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
            ("status", null) => throw PluginException.Usage("Which stream? Write kubectl redoubt stream status STREAM."),
            ("status", _) when invocation.Has(Cluster) => throw PluginException.Usage("There is no option --cluster for stream status."),
            ("status", var name) => ShowAsync(invocation, name),
            _ => throw PluginException.Usage("Write list or status after stream; kubectl apply and kubectl delete do the rest."),
        });
        return 0;
    }

    private static string? Number(long? value) => value?.ToString(CultureInfo.InvariantCulture);

    private static async Task ListAsync(Invocation invocation)
    {
        var api = await invocation.ApiAsync();
        string? cluster = invocation.Value(Cluster) is { } given ? (await api.ClusterAsync(given)).Name() : null;
        Console.WriteLine(Format((await api.StreamsAsync()).Where(s => cluster is null || s.Spec.Cluster == cluster)));
    }

    private static async Task ShowAsync(Invocation invocation, string name)
    {
        var api = await invocation.ApiAsync();
        var stream = await api.FindAsync<ChangeStream>(ChangeStream.Plural, name) ?? throw new PluginException(
            $"There is no ChangeStream {UserText.Quote(name)} in namespace {api.Namespace}; kubectl redoubt stream list shows all.");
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
