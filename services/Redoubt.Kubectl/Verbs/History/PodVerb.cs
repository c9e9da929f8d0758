using System.CommandLine;
using Redoubt.Control.History;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.History;

namespace Redoubt.Kubectl.Verbs.History;

/// <summary>A history command, which runs in a pod of its own.</summary>
internal abstract class PodVerb : Verb
{
    /// <summary>Ends each verb's details.</summary>
    protected const string InPod = "It runs in a pod of its own. --timeout limits the start of that pod, not the command.";

    protected static readonly Option<string> Table = Options.Value("--table", "TABLE", "Only this table, named as in SQL.");

    public sealed override IReadOnlyList<Option> OwnOptions => [.. VerbOptions, Options.Cluster, .. PodSizes.All];

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(5);

    /// <summary>Those that the local command has too.</summary>
    protected abstract IReadOnlyList<Option> VerbOptions { get; }

    public sealed override async Task<int> RunAsync(Invocation invocation)
    {
        var (name, arguments) = Read(invocation);
        name = invocation.OrClusterOption(name);
        HistoryRequest request;
        try
        {
            request = arguments.ToRequest(DateTimeOffset.UtcNow);
        }
        catch (FormatException e)
        {
            throw PluginException.Usage(e.Message);
        }

        var sizes = PodSizes.Read(invocation);
        var api = await invocation.ApiAsync();
        name ??= request.Branch is { } branch ? (await api.BranchAsync(branch)).Spec.Cluster : null;
        return await new HistoryRun(invocation, api, await invocation.ClusterAsync(name, "Which cluster?")).RunAsync(request, sizes);
    }

    /// <summary><c>-o</c>.</summary>
    protected static Option<string> OutputOption(string formats, string description) =>
        new("--output", "-o") { HelpName = formats, Description = description };

    /// <returns>The cluster, if an argument names it, and the rest as it was written.</returns>
    protected abstract (string? Cluster, HistoryArguments Arguments) Read(Invocation invocation);
}
