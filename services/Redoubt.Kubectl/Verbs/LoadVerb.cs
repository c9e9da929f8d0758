using System.CommandLine;
using k8s.Models;
using Redoubt.Control.Load;
using Redoubt.Control.Load.Drawing;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt load</c>.</summary>
internal sealed class LoadVerb : Verb
{
    private static readonly Option<string> Since = Options.Value("--since", "TIME", LoadHelp.Since);
    private static readonly Option<string> Until = Options.Value("--until", "TIME", LoadHelp.Until);
    private static readonly Option<string> By = Options.Value("--by", LoadHelp.Dimensions, LoadHelp.By);
    private static readonly Option<string> Branch = Options.Value("--branch", "BRANCH", LoadHelp.Branch);
    private static readonly Option<string> Instance = Options.Value("--instance", "POD", LoadHelp.Instance);
    private static readonly Option<string> Output = new("--output", "-o") { HelpName = "table|json", Description = "Output format." };

    public override string Name => "load";

    public override string Summary => LoadHelp.Summary;

    public override string Details => "It reads the load history in a storage pod, through kubectl exec, and wakes no database.";

    public override IReadOnlyList<string> Examples => ["load shop --since 15m --by query"];

    public override IReadOnlyList<Option> OwnOptions => [Since, Until, By, Branch, Instance, Output, Options.Cluster];

    public override int MostWords => 1;

    public override async Task<int> RunAsync(Invocation invocation)
    {
        string? name = invocation.OrClusterOption(invocation.Name);
        var arguments = new LoadArguments
        {
            Since = invocation.Value(Since),
            Until = invocation.Value(Until),
            By = invocation.Value(By),
            Branch = invocation.Value(Branch),
            Instance = invocation.Value(Instance),
            Output = invocation.Value(Output),
        };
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
        var load = new PodLoad(api, invocation.Kubectl);
        await LoadPage.PrintAsync(
            arguments, query, cluster.Name(), asked => load.ReadAsync(cluster, arguments.Branch, asked, invocation.Deadline));
        return 0;
    }
}
