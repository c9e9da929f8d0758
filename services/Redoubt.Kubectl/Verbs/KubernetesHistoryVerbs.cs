using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using Redoubt.Control.History;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.History;

namespace Redoubt.Kubectl.Verbs;

/// <summary>Runs a history command in a pod of its own.</summary>
internal sealed class KubernetesHistoryVerbs : HistoryVerbs<KubernetesCall>
{
    private const string InPod = "It runs in a pod of its own. --timeout limits the start of that pod, not the command.";

    private readonly PodSizes _sizes = new();

    public KubernetesHistoryVerbs()
    {
        Describe("history", "It reaches back as far as the history window; see kubectl redoubt status.");
        Describe("diff", "SNAPSHOT is a DatabaseSnapshot, and BRANCH a DatabaseBranch.");
        Describe("undo", "Rows that have changed since are conflicts, and stop the undo.");
        Describe("recover", "What no longer exists comes back under its own name. --replace first creates a DatabaseSnapshot.");

        void Describe(string verb, string details) =>
            Find(verb).Explain($"{details}\n{InPod}", timeout: "5m").ClusterVerbs().ForEach(each => each.With(_sizes.All));
    }

    protected override async Task<int> RunAsync(KubernetesCall call, HistoryRequest request, (Stream Output, Stream Notes)? into)
    {
        var sizes = _sizes.Read(call);
        var (cluster, _) = await call.ClusterOfAsync(request.Branch);
        return await new HistoryRun(call, await call.ApiAsync(), cluster).RunAsync(request, sizes, into);
    }
}
