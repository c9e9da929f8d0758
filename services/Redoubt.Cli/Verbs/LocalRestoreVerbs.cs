using System.CommandLine;
using Redoubt.Archive.Targets;
using Redoubt.Cli.Commands;
using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using Redoubt.Control.Values;
using Redoubt.Local.Archives;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;
using Redoubt.Local.Snapshots;
using Redoubt.Local.Supervision;
using Redoubt.Local.Up;
using Redoubt.Wal;

namespace Redoubt.Cli.Verbs;

/// <summary>Restores an archive into a new local cluster, or in place.</summary>
internal sealed class LocalRestoreVerbs : RestoreVerbs<LocalCall>
{
    private readonly Option<string?> _from = new("--from", "--archive") { Description = "Archive URL: s3://bucket/prefix, azure://account/container/prefix or file:///folder. Append a volume ID to select one volume. Default: the archive of the cluster that is named, or is restored in place." };
    private readonly Option<string?> _key = ArchiveOptions.Key();
    private readonly Option<string?> _restoredDir = ClusterOptions.NewDir();
    private readonly Option<bool> _follow = new("--follow") { Description = "Run as a read-only standby cluster that keeps replaying the archive until ./redoubt promote." };
    private readonly Option<string?> _file = new("--file", "-f") { Description = "DatabaseCluster manifest for the new cluster, or - for standard input. Without --from, its spec.bootstrap.restore names the archive." };
    private readonly Option<string?> _restoreKey = new("--restore-key") { Description = "With --file: key file of the source archive, or none, if --archive-key is for the new cluster's archive (default: --archive-key)." };
    private readonly Option<bool> _unverified = new("--allow-unverified") { Description = "Accept a base backup that release 0.3.0 or older wrote after a gap or a retention. It has wrong rows if the disks were put back." };
    private readonly Option<int?> _port = ClusterOptions.NewPort("5432, or the previous port");
    private readonly Option<bool> _detach = ClusterOptions.Detach();

    public LocalRestoreVerbs() => Find("restore").With(_from, _key, _restoredDir, _follow, _file, _restoreKey, _unverified, _port, _detach)
        .Examples.Add("--from s3://backups/demo --to-time '2026-03-01 12:30:00' --as rescued --detach");

    protected override async Task<int> RestoreAsync(LocalCall call, Lsn? lsn, string? time, string? newCluster, bool inPlace)
    {
        bool follows = call.Value(_follow);
        if (inPlace && call.Has(_file))
        {
            throw CliException.Usage("--in-place keeps the cluster's settings and takes no --file", "apply the manifest afterwards, with ./redoubt up -f.");
        }

        if (!call.Has(_file) && call.Has(_restoreKey))
        {
            throw CliException.Usage("--restore-key goes with --file", "name the archive's key with --archive-key.");
        }

        var manifest = call.Value(_file) is { } path ? await ManifestReader.ReadAsync(path, newCluster, call.Cancellation) : null;
        string? made = newCluster ?? manifest?.Cluster.Metadata.Name;
        if (inPlace == made is not null)
        {
            throw CliException.Usage("Name the new cluster with --as, or restore an existing one with --in-place", "not both.");
        }

        if (follows && (inPlace || lsn is not null || time is not null))
        {
            throw new CliException("--follow applies all that is archived, in a new cluster: it goes with --from and --as, not with --to-lsn, --to-time or --in-place.", CliException.WrongUsage);
        }

        var (target, understood) = follows ? (new RecoveryTarget.Standby(), null) : TargetOf(lsn, time, DateTimeOffset.UtcNow);
        var paths = inPlace ? call.Paths(destructive: true) : ClusterPaths.Of(made!, call.Value(_restoredDir));
        string typed = $"{call.Value(_from)} {call.Last("--to-lsn")}{time}".Trim();
        if (inPlace && await InPlaceRestore.ResumeAsync(paths, typed, call.Cancellation))
        {
            return await StartRestoredAsync(paths, call.Value(_detach), call.Cancellation);
        }

        if (inPlace && !call.Has(_from))
        {
            MissingArchive.Refuse(paths, target);
        }

        var before = inPlace ? await InPlaceRestore.RequireAsync(paths.TryLoad()?.Name ?? call.Value(call.Name)!, paths, call.Cancellation) : null;
        if (!inPlace)
        {
            SnapshotRestore.RequireNew(made!, paths);
        }

        // The cluster whose archive is the default: the one that is restored in place, or one that is named in place of --from.
        bool namesSource = !inPlace && manifest is null && !call.Has(_from) && (call.Has(call.Name) || call.Has(call.Dir));
        var sourcePaths = namesSource ? call.Paths(destructive: true) : paths;
        var source = namesSource ? Archived(sourcePaths) : before;
        var asked = manifest is null ? null : RestoreWithManifest.AssignKeys(
            new UpRequest(made!)
            {
                Port = call.Value(_port),
                ArchiveKey = call.Value(_key),
                RestoreKey = call.Value(_restoreKey),
                Manifest = manifest,
            },
            call.Has(_from));
        using var secrets = asked is null ? null : new DesiredSecrets(asked, null, paths, call.Has(_from));
        ClusterSpec spec;
        RestoreRequest request;
        if (asked is null)
        {
            spec = before ?? new ClusterSpec { Name = made!, Volume = default, HasDefaultHistory = true, Builds = source?.Builds };
            spec = spec with { Volume = Guid.NewGuid(), Port = call.Value(_port) ?? spec.Port };
            spec.Validate();
            string url = call.Value(_from) ?? source?.Archive ?? throw new CliException("Name the archive with --from.", CliException.WrongUsage);
            request = new RestoreRequest(url, call.Value(_key) ?? source?.ArchiveKey, target ?? new RecoveryTarget.Latest())
            {
                Volume = url.TrimEnd('/') == source?.Archive?.TrimEnd('/') ? source.Volume : null,
                IsVolumeImplied = source is not null,

                // Without a target, the end of a volume that an in-place restore has replaced may be meant as well.
                AsksWhichVolume = target is null,
            };
        }
        else
        {
            asked = asked with { Secrets = secrets };
            request = RestoreWithManifest.SourceOf(asked, call.Value(_from), target);
            spec = RestoreWithManifest.Describe(asked, call.Has(_from) ? "--from" : null);
        }

        if (source is not null && request.Volume is { } own && await LiveArchive.IsRefusedAsync(sourcePaths, call.Cancellation))
        {
            throw new CliException($"The storage of {source.Name} refuses its archive, which may have another history", $"to restore that history, add /{own} to the URL in --from.");
        }

        var found = await ArchiveRestore.FindAsync(request with { Understood = understood, AllowsUnverified = call.Value(_unverified) }, call.Cancellation);
        using var archive = found.Archive;
        var point = found.Point;
        if (inPlace)
        {
            call.Parsed.WarnNoEffect("with --in-place: the cluster keeps its folder", _restoredDir);
        }
        else if (!namesSource)
        {
            call.Parsed.WarnNoEffect("without --in-place: --from names the archive, --as and --as-dir the new cluster", call.Name, call.Dir);
        }

        bool isOwn = Guid.Parse(archive.Archive.Volume) == before?.Volume;
        spec = ArchiveRestore.Of(spec, archive, point, request.Follows);
        spec = spec with { Copies = manifest?.Number("spec.storage.copies") ?? spec.Copies, Fork = inPlace ? InPlaceRestore.ForkOf(before!, point, isOwn) : null };

        // Another volume's archive may bring a shape that cannot be divided.
        spec = inPlace && spec is not { Copies: 6, Groups: 1 } ? spec with { PageCopies = null, PageShards = 1 } : spec;
        spec.Validate();
        if (inPlace)
        {
            // With its own past it stays the cluster that it is; with another volume's it is a copy of that one.
            spec = isOwn ? spec with { CopyId = before!.CopyId } : spec;
            if (spec.Postgres != before!.Postgres)
            {
                Console.WriteLine($"{spec.Name} ran PostgreSQL {spec.Postgres} then, and does so again.");
            }

            await InPlaceRestore.RunAsync(
                before!, paths, new Lsn(point.At), typed, folder => ArchiveRestore.Write(folder, spec, archive, point), call.Cancellation);
        }
        else
        {
            // Before there is a cluster, so that the command can be repeated.
            _ = await ClusterBuild.ResolveAsync(spec, paths, Console.WriteLine, call.Cancellation);
            ArchiveRestore.Write(paths, spec, archive, point);
        }

        return await ClusterStart.StartAsync(spec, paths, call.Value(_detach), call.Cancellation, manifest);
    }

    /// <summary>The last step of an in-place restore. A command that was killed may have started the cluster already.</summary>
    public static async Task<int> StartRestoredAsync(ClusterPaths paths, bool detach, CancellationToken cancellation)
    {
        if (!LockFile.IsHeld(paths.Lock))
        {
            return await ClusterStart.StartAsync(ClusterSpec.Load(paths.Spec)!, paths, detach, cancellation);
        }

        int exitCode = await ClusterStart.JoinAsync(paths, cancellation);
        InPlaceRecord.Delete(paths);
        return exitCode;
    }

    private static ClusterSpec Archived(ClusterPaths paths) => ClusterSpec.Load(paths.Spec) switch
    {
        null => throw CliException.Usage($"There is no cluster in {paths.Folder}", "name the archive with --from."),
        { Archive: null } spec => throw CliException.Usage($"{spec.Name} has no archive", "name one with --from."),
        var spec => spec,
    };

    /// <returns>The target, and the time as it was understood, for people; null what is not given.</returns>
    private static (RecoveryTarget? Target, string? Understood) TargetOf(Lsn? lsn, string? time, DateTimeOffset now)
    {
        if (lsn is { } at)
        {
            return (new RecoveryTarget.AtLsn(at), null);
        }

        if (time is null)
        {
            return (null, null);
        }

        var moment = PastTime.Parse("--to-time", time, now);
        return (new RecoveryTarget.AtTime(moment), $"Target time: {PointInTime.Format(moment)}");
    }
}
