using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Operations;

namespace Redoubt.Kubectl.Verbs;

/// <summary>The <c>upgrade</c> verb on Kubernetes. Its JSON output is the DatabaseCluster, or a rehearsal's DatabaseBranch.</summary>
internal sealed class KubernetesUpgradeVerbs : UpgradeVerbs<KubernetesCall>
{
    private readonly Option<string?> _image = SharedOptions.Text("--image", "IMAGE", "Its image, if the cluster runs one of its own.");

    public KubernetesUpgradeVerbs() => Find("upgrade").With(_image).Explain(
        """
        After the rehearsal PostgreSQL pauses, and the gateways hold its clients.
        Findings such as replication slots or branches stop it before the pause, unless --force accepts them.
        --rollback says how many commits it loses, for which it runs psql. It needs --force unless there are none.
        """,
        timeout: "60m");

    protected override async Task<Report> UpgradeAsync(KubernetesCall call, int version, string? branch, bool force)
    {
        var operations = await OperationsAsync(call);
        return branch is null
            ? new Report(await operations.UpgradeAsync(version, call.Value(_image), force))
            : new Report(await operations.RehearseAsync(version, call.Value(_image), branch));
    }

    protected override async Task<int> RollBackAsync(KubernetesCall call, bool force)
    {
        if (call.Has(_image))
        {
            throw CliException.Usage("--rollback returns to the version before the last upgrade", "leave out --image.");
        }

        call.Print(new Report(await (await OperationsAsync(call)).RollBackAsync(call.Kubectl, force)));
        return 0;
    }

    private static async Task<UpgradeOperations> OperationsAsync(KubernetesCall call) =>
        new(await call.ApiAsync(), await call.ClusterAsync(), call.Deadline);
}
