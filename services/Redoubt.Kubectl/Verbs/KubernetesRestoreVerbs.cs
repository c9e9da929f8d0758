using System.CommandLine;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Operations;
using Redoubt.Wal;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.Kubectl.Verbs;

/// <summary>Restores a snapshot or a point of the archive, as a new DatabaseCluster or through <c>spec.restoreTo</c>.</summary>
internal sealed class KubernetesRestoreVerbs : RestoreVerbs<KubernetesCall>
{
    private readonly Option<string?> _snapshot = Text("--snapshot", "SNAPSHOT", "Restore this DatabaseSnapshot.");
    private readonly Option<string?> _branch = Text("--branch", "BRANCH", "With --as: restore the backup of this branch.");

    public KubernetesRestoreVerbs() => Find("restore").With(_snapshot, _branch).Explain(
        """
        --as creates a cluster with the settings of NAME, but without its archive and TLS host names. NAME is not changed.
        --in-place is the default without --as and --name. It stops PostgreSQL, saves its state as a snapshot, and starts from the
        earlier state. An in-place restore that has not begun by --timeout is withdrawn.
        """,
        timeout: "30m").Examples.Add("shop --snapshot before-migration --in-place");

    protected override async Task<int> RestoreAsync(KubernetesCall call, Lsn? lsn, string? time, string? newCluster, bool inPlace)
    {
        string? snapshot = call.Value(_snapshot) is { } given ? ObjectName.Checked(given, "snapshot") : null;
        bool hasPoint = lsn is not null || time is not null;
        if (call.Has(_branch) && (newCluster is null || snapshot is not null))
        {
            throw CliException.Usage("A branch's backup is restored into a new cluster", "write --as NEW, and no --snapshot.");
        }

        if (newCluster is null && !inPlace)
        {
            throw CliException.Usage("Write --as NEW for a new cluster, or --in-place to restore the named cluster itself.");
        }

        if (snapshot is not null && hasPoint)
        {
            throw CliException.Usage("--snapshot and a time or an LSN name two targets", "choose one.");
        }

        if (inPlace && snapshot is null && !hasPoint)
        {
            throw CliException.Usage("Restore to what? Write --snapshot SNAPSHOT, --to-time TIME or --to-lsn LSN.");
        }

        newCluster = newCluster is null ? null : ObjectName.Checked(newCluster, "cluster");
        DateTimeOffset? at = time is null ? null : RestoreTarget.ParseTime(time, DateTimeOffset.UtcNow);
        var target = new RestoreTarget(snapshot, at, lsn?.ToString());
        var (cluster, branch) = await call.ClusterOfAsync(call.Value(_branch));
        var api = await call.ApiAsync();
        if (newCluster is not null)
        {
            await NewClusterRestore.RunAsync(api, cluster, target, newCluster, call.Deadline, branch);
            return 0;
        }

        Console.WriteLine($"Restoring {cluster.Name()} in place to {target}: PostgreSQL restarts, and a snapshot allows an undo "
            + "(--as NEW makes a new cluster instead)");
        await InPlaceRestore.RunAsync(api, cluster, target, call.Deadline);
        return 0;
    }
}
