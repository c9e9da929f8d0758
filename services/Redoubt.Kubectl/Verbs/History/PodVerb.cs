using System.CommandLine;
using System.Text.RegularExpressions;
using k8s.Models;
using Redoubt.Control.History;
using Redoubt.Control.Values;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.History;

namespace Redoubt.Kubectl.Verbs.History;

/// <summary>A history command, which runs in a pod of its own.</summary>
internal abstract partial class PodVerb : Verb
{
    /// <summary>Ends each verb's details.</summary>
    protected const string InPod = "It runs in a pod of its own. --timeout limits the start of that pod, not the command.";

    protected static readonly Option<string> Table = Options.Value("--table", "TABLE", "Only this table, named as in SQL.");

    private static readonly Dictionary<string, Option<string>> Sizes = new()
    {
        ["cpu"] = Options.Value("--cpu", "CPU", "CPU request and limit of the pod, such as 500m."),
        ["memory"] = Options.Value("--memory", "SIZE", "Memory request and limit of the pod. Default limit: 1Gi."),
        ["ephemeral-storage"] = Options.Value("--disk", "SIZE", "Ephemeral storage request and limit of the pod. Default limit: 10Gi."),
    };

    public sealed override IReadOnlyList<Option> OwnOptions => [.. VerbOptions, Options.Cluster, .. Sizes.Values];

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

        var sizes = Sizes.Where(s => invocation.Has(s.Value)).ToDictionary(s => s.Key, s => Quantity(s.Value, invocation.Value(s.Value)!));
        var api = await invocation.ApiAsync();
        name ??= request.Branch is { } branch ? (await api.BranchAsync(branch)).Spec.Cluster : null;
        return await new HistoryRun(invocation, api, await invocation.ClusterAsync(name, "Which cluster?")).RunAsync(request, sizes);
    }

    /// <summary><c>-o</c>.</summary>
    protected static Option<string> OutputOption(string formats, string description) =>
        new("--output", "-o") { HelpName = formats, Description = description };

    /// <returns>The cluster, if an argument names it, and the rest as it was written.</returns>
    protected abstract (string? Cluster, HistoryArguments Arguments) Read(Invocation invocation);

    private static ResourceQuantity Quantity(Option option, string text) =>
        (option.HelpName == "CPU" ? Cpu() : Size()).Match(text) is { Success: true } match && text.Any(c => c is >= '1' and <= '9')
            ? new ResourceQuantity(match.Value.TrimEnd('B'))
            : throw PluginException.Usage(
                $"{option.Name}: {UserText.Quote(text)} is not a quantity; write for example "
                + (option.HelpName == "CPU" ? "500m." : "2Gi."));

    [GeneratedRegex(@"^([0-9]{1,6}m|[0-9]{1,3}(\.[0-9]{1,3})?)\z")]
    private static partial Regex Cpu();

    [GeneratedRegex(@"^[0-9]{1,6}(\.[0-9]{1,3})?[MGT]i?B?\z")]
    private static partial Regex Size();
}
