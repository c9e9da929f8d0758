using System.CommandLine;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.CommandLine;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt list</c>.</summary>
internal sealed class ListVerb : Verb
{
    public override string Name => "list";

    public override string Details => "It shows one namespace, with the columns of kubectl get dbc.";

    public override IReadOnlyList<string> Examples => ["list -n prod -o json"];

    public override IReadOnlyList<Option> OwnOptions => [Options.Output];

    public override string Syntax => "";

    public override int MostWords => 0;

    public override async Task<int> RunAsync(Invocation invocation)
    {
        // Also before kubectl's table: this request gives the same errors as every other verb.
        var all = await (await invocation.ApiAsync()).ListAsync(DatabaseCluster.Plural);
        var clusters = await invocation.OfClusterAsync(all, cluster => (string)cluster!["metadata"]!["name"]!);
        if (invocation.IsJson)
        {
            Console.WriteLine(JsonOutput.Of(clusters));
            return 0;
        }

        string[] named = invocation.Value(Options.Cluster) is { } name ? [name] : [];
        var table = await invocation.Kubectl.CaptureAsync(["get", "dbc", .. named], invocation.Deadline);
        Console.Write(table.Output);
        Console.Error.Write(table.Errors);
        return table.ExitCode;
    }
}
