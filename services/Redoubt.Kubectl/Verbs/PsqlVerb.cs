using System.CommandLine;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt psql</c>.</summary>
internal sealed class PsqlVerb : Verb
{
    private static readonly Option<string?> Branch = SharedOptions.Branch();
    private static readonly Option<string?> At = SharedOptions.Text("--at", "ENTRY", "Connect to this entry of spec.pointInTimeReplicas.");

    public override string Name => "psql";

    public override string Details => """
        Runs on this machine, through a port-forward, with TLS, as the application's role. ARGS are psql's, and so is the exit status.
        --timeout limits the setup of the port-forward, not the session.
        """;

    public override IReadOnlyList<string> Examples => ["psql shop -- -c 'SELECT version()'"];

    public override IReadOnlyList<Option> OwnOptions => [Options.Superuser, Options.Replica, At, Branch];

    public override bool PassesArguments => true;

    public override async Task<int> RunAsync(Invocation invocation)
    {
        if (invocation.Value(At) is not null && (invocation.Has(Options.Replica) || invocation.Value(Branch) is not null))
        {
            throw PluginException.Usage("--at names the server already; leave out --replica and --branch.");
        }

        var branch = await BranchAsync(invocation);
        var cluster = await invocation.ClusterAsync(branch?.Spec.Cluster ?? invocation.Name, "Which cluster?");
        string name = branch?.Name() ?? cluster.Name();
        string psql = ChildProcess.Locate("psql", "install it: apt-get install postgresql-client, or brew install libpq");
        if (invocation.Has(Options.Replica) && cluster.Spec.Replicas == 0 && cluster.Status?.IsStandby() != true)
        {
            throw new PluginException($"{name} has no replica; add one: kubectl scale dbc {name} --replicas 1");
        }

        string secret = invocation.Has(Options.Superuser) ? $"{name}-superuser" : $"{name}-app";
        string service = invocation.Has(Options.Replica) ? $"{name}-ro"
            : invocation.Value(At) is { } entry ? PointInTimeService(cluster, entry)
            : branch is null ? cluster.WriteService() : $"{cluster.Name()}-branches";
        var api = await invocation.ApiAsync();
        using var tunnel = await DatabaseTunnel.OpenAsync(api, invocation.Kubectl, cluster, secret, service, invocation.Deadline);
        return await ChildProcess.RunAsync(tunnel.Client(psql, invocation.Passed), invocation.Signals);
    }

    private static string PointInTimeService(DatabaseCluster cluster, string entry) =>
        cluster.Status?.PointInTimeReplicas?.FirstOrDefault(r => r.Name == entry) switch
        {
            { State: ProcessStates.Ready, Service: { } service } => service,
            { } other => throw new PluginException(
                $"Point-in-time replica {entry} is {other.State}{(other.Message is { } why ? $" ({why})" : "")}; "
                + $"see {Advice.Of($"status {cluster.Name()}")}"),
            null => throw new PluginException(
                $"{cluster.Name()} has no point-in-time replica {entry}; add it to spec.pointInTimeReplicas."),
        };

    private static async Task<DatabaseBranch?> BranchAsync(Invocation invocation)
    {
        if (invocation.Value(Branch) is not { } name)
        {
            return null;
        }

        if (invocation.Has(Options.Replica))
        {
            throw PluginException.Usage("A branch has no replica; write --branch or --replica, not both.");
        }

        var branch = await (await invocation.ApiAsync()).BranchAsync(name);
        return invocation.OrClusterOption(invocation.Name) is { } cluster && cluster != branch.Spec.Cluster
                ? throw new PluginException($"{name} is a branch of {branch.Spec.Cluster}, not of {cluster}; leave the cluster's name out.")

            // A Secret of its name may be another's.
            : branch.Status is { SecretName: not null, VolumeId: not null, Refusal: null } ? branch
            : throw new PluginException(
                $"{name} takes no connections: {branch.Status?.Message ?? "the operator has not reported on it yet"}");
    }
}
