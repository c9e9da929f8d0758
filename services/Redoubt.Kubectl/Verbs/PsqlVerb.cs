using System.CommandLine;
using k8s.Models;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt psql</c>.</summary>
internal sealed class PsqlVerb : Verb
{
    public override string Name => "psql";

    public override string Summary => "Open psql on this machine, connected to the cluster.";

    public override string Details => """
        Connects through a port-forward, with TLS, as the application's role. ARGS are psql's, and so is the exit status.
        --timeout limits the setup of the port-forward, not the session.
        """;

    public override IReadOnlyList<string> Examples => ["psql shop -- -c 'SELECT version()'"];

    public override IReadOnlyList<Option> OwnOptions => [Options.Superuser, Options.Replica];

    public override bool PassesArguments => true;

    public override async Task<int> RunAsync(Invocation invocation)
    {
        var cluster = await invocation.ClusterAsync();
        string name = cluster.Name();
        string psql = ChildProcess.Locate("psql", "install it: apt-get install postgresql-client, or brew install libpq");
        if (invocation.Has(Options.Replica) && cluster.Spec.Replicas == 0 && cluster.Status?.Restore?.Follows != true)
        {
            throw new PluginException($"{name} has no replica; add one: kubectl scale dbc {name} --replicas 1");
        }

        string secret = invocation.Has(Options.Superuser) ? $"{name}-superuser" : $"{name}-app";
        string service = invocation.Has(Options.Replica) ? $"{name}-ro" : cluster.WriteService();
        var api = await invocation.ApiAsync();
        using var tunnel = await DatabaseTunnel.OpenAsync(api, invocation.Kubectl, secret, service, invocation.Deadline);
        return await ChildProcess.RunAsync(tunnel.Client(psql, invocation.Passed), invocation.Signals);
    }
}
