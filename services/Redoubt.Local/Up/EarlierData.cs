using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Archive.Stores;
using Redoubt.Control.Origins;
using Redoubt.Control.Restores;
using Redoubt.Control.Values;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Up;

/// <summary>Refuses to start a new cluster while its pool or its archive may hold earlier data of the same name.</summary>
internal static class EarlierData
{
    private const string Anew = "To start without that data, add --start-over";

    /// <exception cref="CliException">There is such data, or the archive cannot be read.</exception>
    public static async Task RequireNoneAsync(ClusterSpec spec, UpRequest request, ClusterPaths paths, CancellationToken cancellation)
    {
        if (request.StartsOver || request.Manifest?.Written["metadata"]?["annotations"]?[EarlierArchive.StartOver]?.Text == "yes")
        {
            return;
        }

        var declared = request.Manifest?.Spec;
        bool looks = spec.Archive is not null
            && (declared is null || !EarlierArchive.IsIrrelevantTo(declared, request.Archive is null ? declared.ObjectStore : null));
        string? inArchive = looks ? await InArchiveAsync(spec, request, paths, cancellation) : null;
        if (string.Join(' ', ((string?[])[InPool(spec, paths), inArchive]).OfType<string>()) is [_, ..] found)
        {
            string state = HasSource(request) ? "have only what spec.bootstrap names" : "be empty";
            throw new CliException($"{spec.Name} would {state}. {found} {Anew}.");
        }
    }

    private static bool HasSource(UpRequest request) =>
        request.Manifest is { } manifest && VolumeOrigin.Of(manifest.Spec.Bootstrap) is not VolumeOrigin.New;

    private static string? InPool(ClusterSpec spec, ClusterPaths paths)
    {
        if (spec.StoragePool is not { } folder)
        {
            return null;
        }

        var pool = new PoolPaths(folder);
        var owners = new PoolOwners(pool);
        var left = owners.All().Find(owner => (owner.Owner == paths.Folder || Path.GetFileName(owner.Owner) == spec.Name)
            && PoolOwners.Find(owner) is null && owners.IsStored(owner.Volume));
        return left is null ? null
            : $"The storage pool {pool.Title} holds volume {left.Volume} of {left.Owner}. To go on with it, put that folder back, and run: "
                + $"./redoubt storage-pool adopt {UserText.ShellWord(left.Owner)} {pool.Options}.";
    }

    private static async Task<string?> InArchiveAsync(
        ClusterSpec spec, UpRequest request, ClusterPaths paths, CancellationToken cancellation)
    {
        string place = DesiredArchive.PlaceOf(spec.Archive!);
        try
        {
            using var store = ObjectStores.Open(spec.Archive!);
            var catalog = new ArchiveCatalog(store, ObjectSeal.FromFile(spec.ArchiveKey));
            var volumes = new List<EarlierVolume>();
            foreach (string id in await catalog.LastOfAsync(spec.Name, cancellation))
            {
                volumes.Add(new(id, string.Join("; ", await catalog.DescribeAsync(id, cancellation))));
            }

            var earlier = new EarlierArchive(volumes);
            if (earlier.LackedBy(request.Manifest?.Spec.Bootstrap) is not { } held)
            {
                return null;
            }

            var (advice, volume, isChoice) = earlier.Advice();
            string without = HasSource(request) ? " without that source" : "";
            string how = request.Archive is null
                ? $"{advice}, write spec.bootstrap.restore with that objectStore and volumeId: {volume}"
                    + (isChoice ? ", and add --start-over" : "")
                : $"{advice}, and then repeat this command{without}: {RestoreCommand(spec, paths, volume)}";
            return $"{place} holds {held}. {how}.";
        }
        catch (Exception e) when (e is ObjectStoreException or ArchiveException)
        {
            throw new CliException(
                $"Whether {place} has the data of an earlier {spec.Name} is not known: {e.Message.TrimEnd('.')}. Fix the store. {Anew}.");
        }
    }

    /// <summary>The command that restores the earlier volume. It ends with down, since a running cluster cannot get an archive.</summary>
    private static string RestoreCommand(ClusterSpec spec, ClusterPaths paths, string volume)
    {
        string[] url = spec.Archive!.Split('?', 2);
        url[0] = $"{url[0].TrimEnd('/')}/{volume}";
        string key = spec.ArchiveKey is null ? "" : $" --archive-key {UserText.ShellWord(spec.ArchiveKey)}";
        return $"./redoubt restore --from {UserText.ShellWord(string.Join('?', url))}{key} --as {spec.Name} "
            + $"--as-dir {UserText.ShellWord(paths.Folder)} --port {spec.Port} --detach && ./redoubt down {paths.Options(spec.Name)}";
    }
}
