using System.Globalization;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary>The <c>snapshot</c> verbs on Kubernetes. They work on DatabaseSnapshots, and their JSON output is that resource.</summary>
internal sealed class KubernetesSnapshotVerbs : SnapshotVerbs<KubernetesCall>
{
    public KubernetesSnapshotVerbs()
    {
        Find("snapshot").Explain(
            "A snapshot is a DatabaseSnapshot. snapshot [CLUSTER] [NAME] is short for snapshot create.", timeout: "2m");
        Find("snapshot create").Explain("NAME is CLUSTER-DATE-TIME (UTC) by default.");
        Find("snapshot restore").Explain("", timeout: "30m");
    }

    protected override async Task<Report> CreateAsync(KubernetesCall call, string? name)
    {
        name = name is null ? null : ObjectName.Checked(name, "snapshot");
        string cluster = (await call.ClusterAsync()).Name();
        name ??= string.Create(CultureInfo.InvariantCulture, $"{cluster}-{DateTime.UtcNow:yyyyMMdd-HHmmss}");
        var api = await call.ApiAsync();
        var metadata = new V1ObjectMeta { Name = name, Annotations = RecordAnnotation.OfNewObject() };
        await api.CreateAsync(
            DatabaseSnapshot.Plural,
            new DatabaseSnapshot { Metadata = metadata, Spec = new DatabaseSnapshotSpec { Cluster = cluster } });
        Console.WriteLine($"databasesnapshot.{DatabaseCluster.Group}/{name} created");

        var wait = new Wait(
            call.Deadline, $"snapshot {name}", $"It is taken as soon as that is possible; to cancel: kubectl delete dbsnap {name}");
        var kept = await wait.ForAsync(
            async () => await api.FindSnapshotAsync(name) ?? throw new CliException($"Somebody has deleted snapshot {name}."),
            s => s.Status?.Lsn is not null,
            s => s.Status?.Message ?? "The operator has not reported on it yet");
        return new Report(kept, $"{name} is ready at {kept.Status!.Lsn}");
    }

    protected override async Task<Report> ListAsync(KubernetesCall call)
    {
        var snapshots = await call.OfClusterAsync(await (await call.ApiAsync()).SnapshotsAsync(), s => s.Spec.Cluster);
        return new Report(snapshots, Table.Format(
            ["SNAPSHOT", "CLUSTER", "STATUS", "LSN", "TIME"],
            snapshots.Select(s => new[] { s.Name(), s.Spec.Cluster, s.Status?.Phase, s.Status?.Lsn, s.Status?.Time })));
    }

    protected override async Task<Report> DeleteAsync(KubernetesCall call, string name)
    {
        var snapshot = await FindAsync(call, name);
        var api = await call.ApiAsync();
        await api.DeleteAsync(DatabaseSnapshot.Plural, snapshot.Metadata);
        await new Wait(call.Deadline, $"snapshot {name} to be deleted", "The operator continues.").ForAsync(
            () => api.FindSnapshotAsync(name), s => s?.Uid() != snapshot.Uid(), s => s?.Status?.Message ?? "Waiting for the operator");
        return new Report(snapshot, $"{name} is deleted");
    }

    protected override async Task<int> RestoreAsync(KubernetesCall call, string name, string cluster)
    {
        _ = ObjectName.Checked(cluster, "cluster");
        var source = await call.ClusterAsync((await FindAsync(call, name)).Spec.Cluster);
        await NewClusterRestore.RunAsync(await call.ApiAsync(), source, new RestoreTarget(name, null, null), cluster, call.Deadline);
        return 0;
    }

    private static async Task<DatabaseSnapshot> FindAsync(KubernetesCall call, string name)
    {
        _ = ObjectName.Checked(name, "snapshot");
        var api = await call.ApiAsync();
        var snapshot = await api.FindSnapshotAsync(name) ?? throw CliException.NotFound(
            $"There is no DatabaseSnapshot {name} in namespace {api.Namespace}", $"{Advice.Of("snapshot list")} shows all.");
        call.RequireCluster(name, snapshot.Spec.Cluster);
        return snapshot;
    }
}
