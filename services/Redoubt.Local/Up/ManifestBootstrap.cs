using System.Globalization;
using Redoubt.Archive.Targets;
using Redoubt.Control.Origins;
using Redoubt.Control.Resources;
using Redoubt.Control.Values;
using Redoubt.Local.Archives;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;
using Redoubt.Local.Requests;
using Redoubt.Local.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Local.Up;

/// <summary>Makes a new local cluster from what its manifest's <c>spec.bootstrap</c> names: an archive, a snapshot or nothing.</summary>
internal static class ManifestBootstrap
{
    /// <summary>Uses <c>--archive-key</c> for an encrypted source. It stays the cluster's own key only if that is needed too.</summary>
    /// <exception cref="CliException">There is a key for a source, and no source.</exception>
    public static UpRequest AssignKeys(UpRequest request) => request switch
    {
        { RestoreKey: not null, Manifest: null or { Spec.Bootstrap.Restore: null } } => throw CliException.Usage(
            "--restore-key has no effect without spec.bootstrap.restore in a manifest", "leave it out."),
        { RestoreKey: null, Manifest.Spec: var spec } when spec.Bootstrap.Restore?.ObjectStore.Encryption() is not null => request with
        {
            RestoreKey = request.ArchiveKey,
            ArchiveKey = NeedsArchiveKey(request, spec) ? request.ArchiveKey : null,
        },
        _ => request,
    };

    /// <summary>Writes what the cluster needs to start from its source.</summary>
    /// <exception cref="CliException">The folder is in use, or the source cannot be had or does not fit; nothing is made then.</exception>
    public static async Task<ClusterSpec> PrepareAsync(
        ClusterSpec spec, UpRequest request, ClusterPaths paths, CancellationToken cancellation)
    {
        ClusterFolder.RequireUnused(paths);
        _ = request.Secrets?.Save();
        await EarlierData.RequireNoneAsync(spec, request, paths, cancellation);
        return VolumeOrigin.Of(request.Manifest?.Spec.Bootstrap ?? new BootstrapSpec()) switch
        {
            VolumeOrigin.Archive archive => await RestoreAsync(spec, archive.Source, request, paths, cancellation),
            VolumeOrigin.Following following => await RestoreAsync(spec, following.Source, request, paths, cancellation),
            VolumeOrigin.Snapshot { IsOfBranch: true } => throw request.Manifest!.Refusal(
                "spec.bootstrap.branch", "only Kubernetes supports spec.bootstrap.branch; run ./redoubt branch detach"),
            VolumeOrigin.Snapshot snapshot => await CopyAsync(spec, snapshot.Name, request, paths, cancellation),
            _ => spec,
        };
    }

    /// <summary>What <c>spec.bootstrap.restore</c> asks for.</summary>
    /// <exception cref="CliException">Its key is not given, or its time does not exist.</exception>
    public static RestoreRequest RequestOf(RestoreSpec source, UpRequest request)
    {
        const string Path = "spec.bootstrap.restore";
        var manifest = request.Manifest!;
        string? key = request.RestoreKey ?? request.Secrets?.Source?.KeyFile;
        if (source.ObjectStore.Encryption() is not null && key is null)
        {
            throw manifest.Refusal(
                $"{Path}.objectStore.{(source.ObjectStore.EncryptionKey is null ? "encryptionSecretName" : "encryptionKey")}",
                $"the archive of {Path} is encrypted, and its Secret is not in the file; add it as another document, "
                + "or name the key's file with --restore-key");
        }

        var time = default(DateTimeOffset);
        if (source.Time is not null && !DateTimeOffset.TryParse(source.Time, CultureInfo.InvariantCulture, out time))
        {
            throw manifest.Refusal(Path + ".time", $"{Path}.time is {source.Time}, which does not exist; correct it");
        }

        RecoveryTarget target = source switch
        {
            { Follow: true } => new RecoveryTarget.Standby(),
            { Lsn: { } lsn } => new RecoveryTarget.AtLsn(Lsn.Parse(lsn)),
            { Time: not null } => new RecoveryTarget.AtTime(time),
            _ => new RecoveryTarget.Latest(),
        };
        var asked = new RestoreRequest(request.Secrets?.Source?.Url ?? source.ObjectStore.Locator(credentials: null), key, target);
        return Fitted(asked with { Volume = source.VolumeId is { } id ? Guid.Parse(id) : null }, request);
    }

    /// <summary>Adds to a restore the version and the groups that the options or the manifest require of the archive.</summary>
    public static RestoreRequest Fitted(RestoreRequest restore, UpRequest request) => restore with
    {
        Postgres = request.Postgres ?? request.Manifest!.Number("spec.postgres.version"),
        Groups = request.Groups ?? request.Manifest!.Number("spec.storage.groups"),
    };

    /// <summary>Completes a manifest's spec with the settings that it inherits from the snapshot's cluster.</summary>
    /// <exception cref="CliException">The manifest names another major version.</exception>
    public static ClusterSpec Inheriting(ClusterSpec spec, ClusterSpec of, UpRequest request)
    {
        ArchiveRestore.RequireSame("PostgreSQL", request.Postgres ?? request.Manifest!.Number("spec.postgres.version"), of.Postgres);
        spec = spec with
        {
            Postgres = of.Postgres,
            Groups = request.Groups ?? request.Manifest!.Number("spec.storage.groups") ?? of.Groups,
            WithoutTls = request.Tls is null ? of.WithoutTls : spec.WithoutTls,
            AppDatabase = spec.AppDatabase ?? of.AppDatabase,
            AppUser = request.Manifest!.Has("spec.database.owner") ? spec.AppUser : of.AppUser ?? spec.AppUser,
        };
        return PageLayoutRules.Fields.Problem(spec.Copies, spec.Groups, spec.PageCopies, spec.PageShards) is { } problem
            ? throw CliException.Usage($"{problem}.")
            : spec;
    }

    /// <summary>Whether <c>--archive-key</c> is for the cluster's own archive too.</summary>
    private static bool NeedsArchiveKey(UpRequest request, DatabaseClusterSpec spec) => request.Archive is null
        ? spec.ObjectStore?.Encryption() is not null && !DesiredSecrets.HasOwnKey(request.Manifest!)
        : request.Archive != "none";

    private static async Task<ClusterSpec> RestoreAsync(
        ClusterSpec spec, RestoreSpec source, UpRequest request, ClusterPaths paths, CancellationToken cancellation)
    {
        const string Path = "spec.bootstrap.restore";
        var manifest = request.Manifest!;
        var asked = RequestOf(source, request);
        try
        {
            var (archive, point) = await ArchiveRestore.FindAsync(asked, cancellation);
            using (archive)
            {
                spec = ArchiveRestore.Of(spec, archive, point, asked.Follows) with { Copies = spec.Copies };
                spec.Validate();
                ArchiveRestore.Write(paths, spec, archive, point);
                return spec;
            }
        }
        catch (CliException e)
        {
            throw Within(manifest, Path, e);
        }
    }

    /// <summary>Restores a snapshot. The clusters in the home and beside the new one stand for a Kubernetes namespace.</summary>
    private static async Task<ClusterSpec> CopyAsync(
        ClusterSpec spec, string snapshot, UpRequest request, ClusterPaths paths, CancellationToken cancellation)
    {
        const string Path = "spec.bootstrap.snapshot";
        var manifest = request.Manifest!;
        var holders = new List<(ClusterPaths Paths, ClusterSpec Spec)>();
        foreach (var neighbour in paths.Neighbours())
        {
            if (await ControlClient.TryStatusAsync(neighbour, cancellation) is not null)
            {
                using var client = await SnapshotClient.OpenAsync(neighbour, cancellation);
                if ((await client.ListAsync(cancellation)).Any(found => found.Name == snapshot)
                    || ClusterSpec.Load(neighbour.Spec)!.KeptSnapshots.Any(kept => kept.Name == snapshot))
                {
                    holders.Add((neighbour, ClusterSpec.Load(neighbour.Spec)!.HolderOf(snapshot)));
                }
            }
        }

        if (holders is not [var (source, of)])
        {
            string shown = ManifestNode.Show(snapshot);
            throw manifest.Refusal(
                Path,
                $"{Path}: " + (holders.Count == 0
                    ? $"no cluster that runs here has the snapshot {shown}; start the one that has it"
                    : $"{string.Join(" and ", holders.Select(holder => holder.Spec.Name))} have a snapshot {shown}; stop all but one")
                + $", or use ./redoubt snapshot restore {shown} --name CLUSTER --as {spec.Name} (from an archive: ./redoubt restore)");
        }

        try
        {
            spec = Inheriting(spec, of, request);
            Console.WriteLine($"Restoring the snapshot {snapshot} of {of.Name}");
            return await SnapshotRestore.PrepareAsync(source, snapshot, spec, paths, cancellation);
        }
        catch (CliException e)
        {
            throw Within(manifest, Path, e);
        }
    }

    private static CliException Within(Manifest manifest, string path, CliException failure) =>
        new(manifest.Refusal(path, $"{path}: {failure.Message}").Message, failure.ExitCode);
}
