using System.CommandLine;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.Kubectl.Verbs;

/// <summary>Runs psql through a port-forward, and <c>kubectl logs</c>.</summary>
internal sealed class KubernetesAccessVerbs : AccessVerbs<KubernetesCall>
{
    private readonly Option<bool> _superuser = Flag("--superuser", "Connect as the superuser, not as the application's role.");
    private readonly Option<bool> _replica = Flag("--replica", "Connect to a replica, not to the primary.");
    private readonly Option<string?> _at = Text("--at", "ENTRY", "Connect to this entry of spec.pointInTimeReplicas.");
    private readonly Option<bool> _storage = Flag("--storage", "Show the storage pods, not PostgreSQL's.");

    public KubernetesAccessVerbs()
    {
        Find("psql").With(_superuser, _replica, _at).Explain(
            """
            Runs on this machine, through a port-forward, with TLS, as the application's role. The exit status is psql's.
            --timeout limits the setup of the port-forward, not the session.
            """);
        Find("logs").With(_storage).Explain(
            """
            By default those of PostgreSQL and its agent. Each line begins with its pod. --follow starts with the last 20 of each pod.
            --timeout limits the lookup of the cluster, not the output.
            """);
    }

    protected override async Task<int> PsqlAsync(KubernetesCall call, string? branch, string[] arguments)
    {
        if (call.Has(_at) && (call.Has(_replica) || branch is not null))
        {
            throw CliException.Usage("--at names the server already", "leave out --replica and --branch.");
        }

        if (call.Has(_replica) && branch is not null)
        {
            throw CliException.Usage("A branch has no replica", "write --branch or --replica, not both.");
        }

        var found = branch is null ? null : await call.BranchAsync(branch);

        // The branch's status is checked first, because a Secret with the branch's name may belong to something else.
        if (found is { Status: not { SecretName: not null, VolumeId: not null, Refusal: null } })
        {
            throw new CliException($"{branch} takes no connections: {found.Status?.Message ?? "the operator has not reported on it yet"}");
        }

        if (found?.IsCrossNamespace() == true)
        {
            return await PsqlInPodAsync(call, found, arguments);
        }

        var cluster = await call.ClusterAsync(found?.ClusterName());
        string name = branch ?? cluster.Name();
        string psql = LocatePsql();
        if (call.Has(_replica) && cluster.Spec.Replicas == 0 && cluster.Status?.IsStandby() != true)
        {
            throw new CliException($"{name} has no replica", $"add one: kubectl scale dbc {name} --replicas 1");
        }

        string secret = (call.Has(_superuser), branch) switch
        {
            (true, null) => cluster.SuperuserSecret(),
            (false, null) => cluster.AppSecret(),
            (true, _) => $"{branch}-superuser",
            (false, _) => $"{branch}-app",
        };
        string service = call.Value(_at) switch
        {
            { } entry => PointInTimeService(cluster, entry),
            _ when call.Has(_replica) => $"{name}-ro",
            _ when branch is not null => $"{cluster.Name()}-branches",
            _ => cluster.WriteService(),
        };
        using var tunnel = await DatabaseTunnel.OpenAsync(await call.ApiAsync(), call.Kubectl, cluster, secret, service, call.Deadline);
        return await ChildProcess.RunAsync(tunnel.Client(psql, arguments), call.Signals);
    }

    protected override async Task<int> LogsAsync(KubernetesCall call, bool follow)
    {
        var cluster = await call.ClusterAsync();
        if (call.Has(_storage) && cluster.Status?.StoragePool?.Split('/') is [var ns, var pool])
        {
            await Console.Error.WriteLineAsync($"Its copies in StoragePool {pool} log there: "
                + $"kubectl -n {ns} logs -l redoubt.dev/pool={pool} --prefix --tail=-1 | grep {cluster.Status.VolumeId}");
        }

        string name = cluster.Name();
        string component = call.Has(_storage) ? "storage" : "compute";
        string selector = $"{ClusterApi.Selector(name)},app.kubernetes.io/component={component}";
        string[] range = follow ? ["--tail=20", "--follow"] : ["--tail=-1"];
        var logs = call.Kubectl.Command(["logs", "--selector", selector, "--prefix", "--max-log-requests=100", .. range]);
        return await ChildProcess.RunAsync(logs, call.Signals);
    }

    private static string LocatePsql() =>
        ChildProcess.Locate("psql", "install it: apt-get install postgresql-client, or brew install libpq");

    /// <summary>Connects to the branch's own pod, because its gateways are in a namespace where the user may have no right.</summary>
    private async Task<int> PsqlInPodAsync(KubernetesCall call, DatabaseBranch branch, string[] arguments)
    {
        string psql = LocatePsql();
        var api = await call.ApiAsync();
        string pod = await BranchWake.RunAsync(api, branch.Name(), call.Deadline);
        string secret = $"{branch.Name()}-{(call.Has(_superuser) ? "superuser" : "app")}";
        using var tunnel = await DatabaseTunnel.OpenToPodAsync(api, call.Kubectl, branch, secret, pod, call.Deadline);
        return await ChildProcess.RunAsync(tunnel.Client(psql, arguments), call.Signals);
    }

    private static string PointInTimeService(DatabaseCluster cluster, string entry) =>
        cluster.Status?.PointInTimeReplicas?.FirstOrDefault(r => r.Name == entry) switch
        {
            { State: ProcessStates.Ready, Service: { } service } => service,
            { } other => throw new CliException(
                $"Point-in-time replica {entry} is {other.State}{(other.Message is { } why ? $" ({why})" : "")}",
                $"see {Advice.Of($"status {cluster.Name()}")}"),
            null => throw new CliException(
                $"{cluster.Name()} has no point-in-time replica {entry}", "add it to spec.pointInTimeReplicas."),
        };
}
