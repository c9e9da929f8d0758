using k8s.Models;
using Redoubt.CommandLine.Verbs;
using Redoubt.Control.Load;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.History;
using Redoubt.Kubectl.Web;
using Redoubt.WebConsole.Server;

namespace Redoubt.Kubectl.Verbs;

/// <summary>The <c>load</c> and <c>console</c> verbs on Kubernetes. Both get their data by running programs inside pods.</summary>
internal sealed class KubernetesLoadVerbs : LoadVerbs<KubernetesCall>
{
    private readonly PodSizes _sizes = new();

    public KubernetesLoadVerbs()
    {
        Find("load").Explain(
            "It reads the load history through kubectl exec in a storage pod, or for a pool in a pod of its own. It wakes no database.");
        Find("console").With(_sizes.All).Explain(
            "The history page starts a pod, which stays until the console ends. --timeout limits the start of that pod.", timeout: "5m");
    }

    protected override async Task<(string Cluster, Func<LoadQuery, Task<LoadReport>> Read)> OpenAsync(KubernetesCall call, string? branch)
    {
        var (cluster, _) = await call.ClusterOfAsync(branch);
        var api = await call.ApiAsync();
        var load = new PodLoad(api, call.Kubectl, call.Own(new KeptPod(call, api, cluster.Name(), _sizes.Read(call))));
        return (cluster.Name(), query => load.ReadAsync(cluster, branch, query, call.Deadline));
    }

    protected override async Task ServeAsync(KubernetesCall call, int port)
    {
        var sizes = _sizes.Read(call);
        string name = (await call.ClusterAsync()).Name();
        var api = await call.ApiAsync();
        await using var history = new KeptPod(call, api, name, sizes);
        await ConsoleServer.RunAsync(new KubernetesSource(call, api, name, history), port, call.Cancellation);
    }
}
