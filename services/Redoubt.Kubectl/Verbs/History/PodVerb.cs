using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Control.History;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.History;

namespace Redoubt.Kubectl.Verbs.History;

/// <summary>A history command, which runs in a pod of its own.</summary>
internal abstract class PodVerb(OptionSet<HistoryArguments> shared) : Verb
{
    /// <summary>Ends each verb's details.</summary>
    protected const string InPod = "It runs in a pod of its own. --timeout limits the start of that pod, not the command.";

    public sealed override IReadOnlyList<Option> OwnOptions => [.. shared.All, .. PodSizes.All];

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(5);

    public sealed override async Task<int> RunAsync(Invocation invocation)
    {
        var (name, arguments) = ReadWords(invocation, invocation.Read(shared));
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

    /// <returns>The cluster, if a word names it, and the options with what the other words add.</returns>
    protected virtual (string? Cluster, HistoryArguments Arguments) ReadWords(Invocation invocation, HistoryArguments options) =>
        (invocation.Name, options);
}
