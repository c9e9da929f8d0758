using Redoubt.Control.Restores;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration.Upgrades;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Local.Upgrades;

/// <summary>The spec and the files of a cluster that gets a new volume, restored from a snapshot in one of its own volumes.</summary>
internal static class VolumeSwitch
{
    /// <summary>The spec of the cluster on a new volume. The caller adds the volume's source.</summary>
    public static ClusterSpec Next(ClusterSpec spec, Guid volume, int postgres) => spec with
    {
        Volume = volume,
        Postgres = postgres,
        VolumeFolder = VolumeFolders.NameOf(volume),
        GatewayVolume = spec.GatewayVolume ?? spec.Volume,
        Replicas = [.. spec.Replicas.Where(replica => replica.AsOf is null)],
        Rollback = null,
    };

    /// <summary>The spec of the cluster after a rollback: a new volume from the rollback point, with the present one kept.</summary>
    /// <param name="snapshots">The present volume's snapshots, as far as they are known.</param>
    /// <param name="branches">The volumes that still have a branch's record.</param>
    public static ClusterSpec Back(ClusterSpec spec, IEnumerable<Snapshot> snapshots, IReadOnlyList<string> branches)
    {
        var point = spec.Rollback!;
        var old = spec.HolderOf(point.Snapshot);
        var pin = spec.KeptSnapshots.First(snapshot => snapshot.Name == point.Snapshot);
        List<KeptSnapshot> known = [.. UsersOwn(snapshots)];
        string name = FreeName("before-rollback", spec, known.Select(snapshot => snapshot.Name));
        var last = new KeptSnapshot(name, null, 0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), 0);
        return Next(spec, Guid.NewGuid(), point.Postgres) with
        {
            RestoredFrom = new RestoredFrom(spec.Name, RestoredFrom.OwnFolder, old.Volume, pin.Name, pin.Id, pin.Name),
            Fork = new VolumeFork(spec.Volume.ToString("D"), old.Volume.ToString("D"), new Lsn(pin.Lsn).ToString(), point.Time),
            Kept = [.. spec.Kept!, KeptVolume.Of(spec, [.. known, last], branches)],
        };
    }

    /// <summary>The snapshots that no restore, archive or upgrade has taken for itself.</summary>
    public static IEnumerable<KeptSnapshot> UsersOwn(IEnumerable<Snapshot> snapshots) =>
        snapshots.Where(snapshot => snapshot.NeededBy.Length == 0).Select(KeptSnapshot.Of);

    /// <summary>The wanted name, with a number if a snapshot of any volume has it.</summary>
    public static string FreeName(string wanted, ClusterSpec spec, IEnumerable<string> present) =>
        UpgradeTerms.FreeName(wanted, present.Concat(spec.KeptSnapshots.Select(snapshot => snapshot.Name)));

    /// <summary>Makes the folder and the certificates of a spec's volume.</summary>
    public static void Prepare(ClusterPaths paths, ClusterSpec spec)
    {
        Directory.CreateDirectory(paths.For(spec).VolumeFiles);
        if (!spec.WithoutTls)
        {
            ClusterCertificates.Ensure(paths, spec, DateTimeOffset.UtcNow, isDown: false);
        }
    }

    /// <summary>Issues the certificate by which a volume's storage reads its source.</summary>
    public static void Certify(ClusterPaths paths, ClusterSpec spec, ClusterSpec source) => RestoreFiles.IssueCertificate(
        paths, source, paths.For(spec), spec.RestoredFrom is { Root: not null } from ? from.Volume.ToString("D") : null);

    /// <summary>Tells a volume's storage where its source is.</summary>
    public static void Point(ClusterPaths paths, ClusterSpec spec, IEnumerable<ManagedProcess> source)
    {
        var from = spec.RestoredFrom!;
        var restored = paths.For(spec);
        var document = RestoreFiles.Document(restored, from, spec.WithoutTls, source.Select(process => process.Is.Endpoint!));
        RestoreFiles.Write(restored, document with { Upgrade = from.Root is not null, Fork = spec.Fork });
    }
}
