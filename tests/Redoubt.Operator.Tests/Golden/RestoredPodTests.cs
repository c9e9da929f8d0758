using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Operator.Tests.Golden;

/// <summary>Pods and restore documents of restored clusters and standby clusters stay as the last release built them.</summary>
public sealed class RestoredPodTests
{
    private static readonly string Folder = Repository.PathOf("tests", "Redoubt.Operator.Tests", "Golden", "Cases");

    [Fact]
    public void Pods_and_restore_documents_of_every_origin_are_unchanged()
    {
        (string Name, ClusterSnapshot Snapshot)[] cases =
        [
            ("locate", Read("restore-1-looked-for")),
            ("archive", Read("restore-4-begins")),
            ("following", Read("follow-1-reads-only")),
            ("promoted", Read("follow-4-for-good")),
            ("snapshot", FromSnapshot()),
            ("in-place-snapshot", InPlace(null)),
            ("in-place-archive", InPlace(new ObjectStoreSpec { Url = "s3://own", EncryptionSecretName = "key" })),
        ];
        Repository.MatchesGolden(
            string.Concat(cases.SelectMany(c => Describe(c.Snapshot).Select(line => $"{c.Name} {line}\n"))),
            Repository.PathOf("tests", "releases", "restored-pods.txt"));
    }

    private static ClusterSnapshot Read(string name) => GoldenCase.Read(Path.Combine(Folder, name + ".input.yaml")).Snapshot();

    private static ClusterSnapshot FromSnapshot()
    {
        var (snapshot, source) = (Read("restore-4-begins"), Read("restore-4-begins").Cluster);
        var restore = snapshot.Cluster.Status!.Restore!;
        snapshot.Cluster.Spec.Bootstrap = new BootstrapSpec { Snapshot = new SnapshotSourceSpec { Name = "nightly" } };
        (restore.Cluster, restore.Pin) = ("source", "pin");
        (source.Metadata.Name, source.Status!.VolumeId) = ("source", restore.VolumeId);
        return snapshot with { SourceCluster = source };
    }

    private static ClusterSnapshot InPlace(ObjectStoreSpec? store)
    {
        var snapshot = Read("restore-4-begins");
        var status = snapshot.Cluster.Status!;
        List<V1PersistentVolumeClaim> earlier =
            [.. ClusterPlanner.Plan(snapshot).Steps.OfType<PlanStep.Create>().Select(s => s.Object).OfType<V1PersistentVolumeClaim>()];
        earlier.ForEach(claim => claim.Metadata.Labels[Names.VolumeLabel] = status.Restore!.VolumeId);
        (status.StorageGeneration, status.ComputeGeneration) = (2, 1);
        status.Restore!.Id = "undo";
        status.Restore.ObjectStore = store;
        (status.Restore.Cluster, status.Restore.Pin) = store is null ? (snapshot.Cluster.Metadata.Name, "pin") : (null, null);
        return store is null ? snapshot with { Claims = earlier } : snapshot;
    }

    private static IEnumerable<string> Describe(ClusterSnapshot snapshot)
    {
        var compute = ComputePodBuilder.Build(snapshot.Cluster, null, 1, "volume", new ComputeImages("postgres", null));
        yield return Describe(compute);

        // Without pods, the plan creates those of storage and the one that looks into the archive.
        foreach (var step in ReleasedCluster.Plan(snapshot with { Pods = [] }).Steps)
        {
            if (step is PlanStep.Create { Object: V1Pod pod })
            {
                yield return Describe(pod);
            }
            else if (step is PlanStep.Apply { Object: V1ConfigMap map } && map.Data.TryGetValue("restore.json", out string? document))
            {
                yield return document;
            }
        }
    }

    private static string Describe(V1Pod pod) => $"{pod.Metadata.Name} {pod.Metadata.Annotations[Names.SpecHashAnnotation]}";
}
