using System.CommandLine;
using k8s;
using Redoubt.CommandLine;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.CommandLine;

/// <summary>One run of a verb. The API server is contacted on first use, so a verb can check its arguments without one.</summary>
internal sealed class Invocation(ParseResult parsed, TimeSpan timeout, Signals signals) : IDisposable
{
    private Kubernetes? _client;
    private ClusterApi? _api;

    /// <summary>NAME; null when it was left out.</summary>
    public string? Name { get; init; }

    public string? SecondWord { get; init; }

    /// <summary>All arguments that are neither an option nor its value.</summary>
    public IReadOnlyList<string> Words { get; init; } = [];

    /// <summary>What follows <c>--</c>.</summary>
    public IReadOnlyList<string> Passed { get; init; } = [];

    public Signals Signals => signals;

    public Deadline Deadline { get; } = new(timeout, signals.Token);

    public KubectlProgram Kubectl { get; } = Options.Kubectl(parsed);

    public bool IsJson => Options.Last(parsed, Options.Output) == "json";

    public bool Has(Option option) => parsed.GetResult(option) is { Implicit: false };

    public string? Value(Option<string?> option) => parsed.GetValue(option);

    public T Read<T>(OptionSet<T> options) => options.Read(parsed);

    /// <summary>The cluster that an argument or <see cref="Options.Cluster"/> names; null: neither does.</summary>
    public string? OrClusterOption(string? name) => Value(Options.Cluster) is not { } given ? name
        : name is null || name == given ? given
        : throw PluginException.Usage("The argument NAME and --cluster name different clusters; give one.");

    public async Task<ClusterApi> ApiAsync()
    {
        if (_api is null)
        {
            (_client, string ns) = await Kubeconfig.ConnectAsync(Kubectl, Deadline);
            _api = new ClusterApi(_client, ObjectName.Checked(ns, "namespace"), Deadline);
        }

        return _api;
    }

    /// <summary>The cluster that NAME names, or the only one of the namespace.</summary>
    public Task<DatabaseCluster> ClusterAsync() => ClusterAsync(Name, "Which cluster?");

    /// <param name="name">Null: the only one of the namespace.</param>
    /// <param name="question">Stands before their names when there are several.</param>
    public async Task<DatabaseCluster> ClusterAsync(string? name, string question)
    {
        name = OrClusterOption(name);
        var api = await ApiAsync();
        return await api.ClusterAsync(name ?? await api.NamesAsync(DatabaseCluster.Plural) switch
        {
            [] => throw new PluginException($"There is no cluster in namespace {api.Namespace}; write -n with another."),
            [var only] => only,
            var names => throw PluginException.Usage($"{question} {string.Join(' ', names)}"),
        });
    }

    /// <summary>Keeps the objects of the cluster that <see cref="Options.Cluster"/> names, which must exist; all without it.</summary>
    public async Task<List<T>> OfClusterAsync<T>(IEnumerable<T> objects, Func<T, string> clusterOf)
    {
        string? cluster = Value(Options.Cluster) is { } given ? (await (await ApiAsync()).ClusterAsync(given)).Metadata.Name : null;
        return [.. objects.Where(item => cluster is null || clusterOf(item) == cluster)];
    }

    /// <exception cref="PluginException"><see cref="Options.Cluster"/> names another cluster than the object's.</exception>
    public void RequireCluster(string name, string cluster)
    {
        if (Value(Options.Cluster) is { } given && given != cluster)
        {
            throw new PluginException($"{name} belongs to {cluster}, not to {given}; correct the cluster's name, or leave it out.");
        }
    }

    public void Dispose()
    {
        _client?.Dispose();
        Deadline.Dispose();
    }
}
