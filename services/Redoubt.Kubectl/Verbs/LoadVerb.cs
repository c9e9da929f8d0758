using System.CommandLine;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.Control.Load;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.History;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt load</c>.</summary>
internal sealed class LoadVerb : Verb
{
    private static readonly OptionSet<LoadArguments> Shared = OptionSets.Load();

    public override string Name => "load";

    public override string Details =>
        "It reads the load history through kubectl exec in a storage pod, or for a pool in a pod of its own. It wakes no database.";

    public override IReadOnlyList<string> Examples => ["load shop --since 15m --by query"];

    public override IReadOnlyList<Option> OwnOptions => Shared.All;

    public override int MostWords => 1;

    public override async Task<int> RunAsync(Invocation invocation)
    {
        string? name = invocation.OrClusterOption(invocation.Name);
        var arguments = invocation.Read(Shared);
        LoadQuery query;
        try
        {
            query = arguments.ToQuery(DateTimeOffset.UtcNow);
        }
        catch (FormatException e)
        {
            throw PluginException.Usage(e.Message);
        }

        var api = await invocation.ApiAsync();
        name ??= arguments.Branch is { } branch ? (await api.BranchAsync(branch)).Spec.Cluster : null;
        var cluster = await invocation.ClusterAsync(name, "Which cluster?");
        await using var pod = new KeptPod(invocation, api, cluster.Name(), sizes: new Dictionary<string, ResourceQuantity>());
        var load = new PodLoad(api, invocation.Kubectl, pod);
        await LoadOutput.PrintAsync(
            arguments, query, cluster.Name(), asked => load.ReadAsync(cluster, arguments.Branch, asked, invocation.Deadline));
        return 0;
    }
}
