using System.CommandLine;
using System.Text.Json.Nodes;
using k8s;
using Redoubt.CommandLine;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Control.Values;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Api;

/// <summary>One run of a verb. The API server is contacted on first use, so a verb can check its arguments without one.</summary>
internal sealed class KubernetesCall : Call
{
    /// <summary>The limit of <c>--timeout</c>. One is needed because timers accept at most 49 days.</summary>
    private static readonly TimeSpan LongestTimeout = TimeSpan.FromDays(30);

    private readonly List<IAsyncDisposable> _owned = [];
    private Kubernetes? _client;
    private ClusterApi? _api;

    public KubernetesCall(ParseResult parsed, Signals signals)
        : base(parsed, signals.Token)
    {
        if (ClusterName is { } name && UriArgument.Redact(name) != name)
        {
            throw CliException.Usage($"{UriArgument.Redact($"'{name}'")} is not a cluster's name", "a URI needs --from or --to.");
        }

        // A verb that names no cluster waits for nothing, and has no --timeout.
        bool waits = parsed.CommandResult.Command is not Verb { NamesCluster: false };
        string limit = waits ? Last("--timeout") ?? parsed.GetValue<string>("--timeout")! : "1m";
        var timeout = OptionChecks.Parsing(() => Duration.Parse(limit).Length, "--timeout: ");
        if (timeout <= TimeSpan.Zero || timeout > LongestTimeout)
        {
            throw CliException.Usage("--timeout must be more than zero and at most 30 days", "write for example 10m.");
        }

        Signals = signals;
        Deadline = new Deadline(timeout, signals.Token);
        Kubectl = new KubectlProgram(Last("--namespace"), Last("--context"), Last("--kubeconfig"), Last("--cache-dir"));
        Advice.Selected = Kubectl;
    }

    /// <summary>Null when the command line names no cluster.</summary>
    public string? ClusterName => Last("--name");

    public Signals Signals { get; }

    public Deadline Deadline { get; }

    public KubectlProgram Kubectl { get; }

    public async Task<ClusterApi> ApiAsync()
    {
        if (_api is null)
        {
            (_client, string ns) = await Kubeconfig.ConnectAsync(Kubectl, Deadline);
            _api = new ClusterApi(_client, ObjectName.Checked(ns, "namespace"), Deadline);
        }

        return _api;
    }

    /// <summary>The cluster that the command line names, or else the implied one, or else the namespace's only one.</summary>
    public async Task<DatabaseCluster> ClusterAsync(string? implied = null)
    {
        var api = await ApiAsync();
        return await api.ClusterAsync(ClusterName ?? implied ?? await api.NamesAsync(DatabaseCluster.Plural) switch
        {
            [] => throw CliException.NotFound($"There is no cluster in namespace {api.Namespace}", "write -n with another."),
            [var only] => only,
            var names => throw CliException.Usage($"Which cluster? {string.Join(' ', names)}"),
        });
    }

    /// <summary>The branch with its cluster, which the line need not name. Without a branch, as <see cref="ClusterAsync"/>.</summary>
    public async Task<(DatabaseCluster Cluster, DatabaseBranch? Branch)> ClusterOfAsync(string? branch)
    {
        var found = branch is null ? null : await BranchAsync(branch);
        if (found?.IsCrossNamespace() == true)
        {
            throw new CliException(
                $"This command needs rights in the namespace of {found.Spec.Cluster}, so it does not work on branch {branch}",
                $"connect with {Advice.Of($"psql --branch {branch}")}");
        }

        return (await ClusterAsync(found?.ClusterName()), found);
    }

    public async Task<DatabaseBranch> BranchAsync(string name)
    {
        var branch = await (await ApiAsync()).BranchAsync(name);
        RequireCluster(name, ClusterName == branch.Spec.Cluster ? branch.Spec.Cluster : branch.ClusterReference());
        return branch;
    }

    /// <summary>Filters objects by the cluster that the command line names, which must exist. Returns all if it names none.</summary>
    public async Task<List<T>> OfClusterAsync<T>(IEnumerable<T> objects, Func<T, string> clusterOf)
    {
        string? cluster = ClusterName is null ? null : (await ClusterAsync()).Metadata.Name;
        return [.. objects.Where(item => cluster is null || clusterOf(item) == cluster)];
    }

    public void RequireCluster(string name, string cluster)
    {
        if (ClusterName is { } given && given != cluster)
        {
            throw new CliException($"{name} belongs to {cluster}, not to {given}", "correct the cluster's name, or leave it out.");
        }
    }

    /// <summary>Registers a resource to be disposed when the verb ends, while the API can still be used.</summary>
    public T Own<T>(T resource)
        where T : IAsyncDisposable
    {
        _owned.Add(resource);
        return resource;
    }

    public override string Advise(string verb, string cluster) => Advice.Of($"{verb} {cluster}");

    public override async ValueTask DisposeAsync()
    {
        foreach (var resource in _owned)
        {
            await resource.DisposeAsync();
        }

        _client?.Dispose();
        Deadline.Dispose();
        await base.DisposeAsync();
    }

    /// <summary>Formats a resource, a part of one, or an array of them. It omits the managed fields, as kubectl does.</summary>
    protected override string ToJson(object document)
    {
        var json = JsonNode.Parse(KubernetesJson.Serialize(document))!;
        JsonNode?[] resources = json is JsonArray array ? [.. array] : [json];
        foreach (var resource in resources)
        {
            resource?["metadata"]?.AsObject().Remove("managedFields");
        }

        return json.ToJsonString(Failure.JsonLayout);
    }
}
