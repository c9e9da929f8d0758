using System.CommandLine;
using k8s.Models;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt logs</c>.</summary>
internal sealed class LogsVerb : Verb
{
    public override string Name => "logs";

    public override string Details =>
        "By default those of PostgreSQL and its agent. Each line begins with its pod. "
        + "--timeout limits the lookup of the cluster, not the output.";

    public override IReadOnlyList<string> Examples => ["logs shop --storage -f"];

    public override IReadOnlyList<Option> OwnOptions => [Options.Storage, Options.Follow];

    public override async Task<int> RunAsync(Invocation invocation)
    {
        var cluster = await invocation.ClusterAsync();
        if (invocation.Has(Options.Storage) && cluster.Status?.StoragePool?.Split('/') is [var ns, var pool])
        {
            await Console.Error.WriteLineAsync($"Its copies in StoragePool {pool} log there: "
                + $"kubectl -n {ns} logs -l redoubt.dev/pool={pool} --prefix --tail=-1 | grep {cluster.Status.VolumeId}");
        }

        string name = cluster.Name();
        string component = invocation.Has(Options.Storage) ? "storage" : "compute";
        string selector = $"{ClusterApi.Selector(name)},app.kubernetes.io/component={component}";
        string[] range = invocation.Has(Options.Follow) ? ["--tail=20", "--follow"] : ["--tail=-1"];
        var logs = invocation.Kubectl.Command(["logs", "--selector", selector, "--prefix", "--max-log-requests=100", .. range]);
        return await ChildProcess.RunAsync(logs, invocation.Signals);
    }
}
