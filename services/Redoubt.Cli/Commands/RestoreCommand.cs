using System.CommandLine;
using System.Globalization;
using Redoubt.Archive.Targets;
using Redoubt.CommandLine;
using Redoubt.Control.Values;
using Redoubt.Local;
using Redoubt.Local.Archives;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;
using Redoubt.Local.Snapshots;
using Redoubt.Local.Supervision;
using Redoubt.Local.Up;
using Redoubt.Wal;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt restore</c>.</summary>
internal static class RestoreCommand
{
    public static Command Create()
    {
        var from = new Option<string?>("--from", "--archive") { Description = "Archive URL: s3://bucket/prefix, azure://account/container/prefix or file:///folder. Append a volume ID to select one volume. Default: the archive of the cluster that is named, or is restored in place." };
        var key = ArchiveOptions.Key();
        var lsn = SharedOptions.ToLsn();
        var time = SharedOptions.ToTime();
        var restored = SharedOptions.NewCluster();
        var restoredDir = ClusterOptions.NewDir();
        var inPlace = SharedOptions.InPlace();
        var follow = new Option<bool>("--follow") { Description = "Run as a read-only standby cluster that keeps replaying the archive until ./redoubt promote." };
        var file = new Option<string?>("--file", "-f") { Description = "DatabaseCluster manifest for the new cluster, or - for standard input. Without --from, its spec.bootstrap.restore names the archive." };
        var restoreKey = new Option<string?>("--restore-key") { Description = "With --file: key file of the source archive, or none, if --archive-key is for the new cluster's archive (default: --archive-key)." };
        var unverified = new Option<bool>("--allow-unverified") { Description = "Accept a base backup that release 0.3.0 or older wrote after a gap or a retention. It has wrong rows if the disks were put back." };
        var (name, dir) = (ClusterOptions.Name(), ClusterOptions.Dir());
        var port = new Option<int?>("--port") { Description = "PostgreSQL port. If it is in use, the next free one is taken (default: 5432, or the previous port)." };
        var detach = new Option<bool>("--detach") { Description = "Leave the cluster running in the background." };
        var command = new Command(
            "restore", $"{SharedVerbs.Summary("restore")} Without a target, the whole archive is restored.\n\nExample: ./redoubt restore --from s3://backups/demo --to-time '2026-03-01 12:30:00' --as rescued --detach")
        {
            from, key, lsn, time, restored, restoredDir, inPlace, follow, file, restoreKey, unverified, name, dir, port, detach,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            bool puts = parsed.GetValue(inPlace), follows = parsed.GetValue(follow);
            if (puts && parsed.IsGiven(file))
            {
                throw new CliException("--in-place keeps the cluster's settings and takes no --file; apply the manifest afterwards, with ./redoubt up -f.", CliException.WrongUsage);
            }

            if (!parsed.IsGiven(file) && parsed.IsGiven(restoreKey))
            {
                throw new CliException("--restore-key goes with --file; name the archive's key with --archive-key.", CliException.WrongUsage);
            }

            var manifest = parsed.GetValue(file) is { } path ? await ManifestReader.ReadAsync(path, parsed.GetValue(restored), cancellation) : null;
            string? made = parsed.GetValue(restored) ?? manifest?.Cluster.Metadata.Name;
            if (puts == made is not null)
            {
                throw new CliException("Name the new cluster with --as, or restore an existing one with --in-place; not both.", CliException.WrongUsage);
            }

            if (follows && (puts || parsed.GetValue(lsn) is not null || parsed.GetValue(time) is not null))
            {
                throw new CliException("--follow applies all that is archived, in a new cluster: it goes with --from and --as, not with --to-lsn, --to-time or --in-place.", CliException.WrongUsage);
            }

            var (target, understood) = follows ? (new RecoveryTarget.Standby(), null) : TargetOf(parsed.GetValue(lsn), parsed.GetValue(time), DateTimeOffset.UtcNow);
            var paths = puts ? ClusterOptions.Paths(parsed, name, dir, destructive: true) : ClusterPaths.Of(made!, parsed.GetValue(restoredDir));
            string typed = $"{parsed.GetValue(from)} {parsed.GetValue(lsn)}{parsed.GetValue(time)}".Trim();
            if (puts && await InPlaceRestore.ResumeAsync(paths, typed, cancellation))
            {
                return await StartRestoredAsync(paths, parsed.GetValue(detach), cancellation);
            }

            if (puts && !parsed.IsGiven(from))
            {
                MissingArchive.Refuse(paths, target);
            }

            var before = puts ? await InPlaceRestore.RequireAsync(paths.TryLoad()?.Name ?? parsed.GetValue(name)!, paths, cancellation) : null;
            if (!puts)
            {
                SnapshotRestore.RequireNew(made!, paths);
            }

            // The cluster whose archive is the default: the one that is restored in place, or one that is named in place of --from.
            bool namesSource = !puts && manifest is null && !parsed.IsGiven(from) && (parsed.IsGiven(name) || parsed.IsGiven(dir));
            var sourcePaths = namesSource ? ClusterOptions.Paths(parsed, name, dir, destructive: true) : paths;
            var source = namesSource ? Archived(sourcePaths) : before;
            var asked = manifest is null ? null : RestoreWithManifest.AssignKeys(
                new UpRequest(made!)
                {
                    Port = parsed.GetValue(port),
                    ArchiveKey = parsed.GetValue(key),
                    RestoreKey = parsed.GetValue(restoreKey),
                    Manifest = manifest,
                },
                parsed.IsGiven(from));
            using var secrets = asked is null ? null : new DesiredSecrets(asked, null, paths, parsed.IsGiven(from));
            ClusterSpec spec;
            RestoreRequest request;
            if (asked is null)
            {
                spec = before ?? new ClusterSpec { Name = made!, Volume = default, HasDefaultHistory = true, Builds = source?.Builds };
                spec = spec with { Volume = Guid.NewGuid(), Port = parsed.GetValue(port) ?? spec.Port };
                spec.Validate();
                string url = parsed.GetValue(from) ?? source?.Archive ?? throw new CliException("Name the archive with --from.", CliException.WrongUsage);
                request = new RestoreRequest(url, parsed.GetValue(key) ?? source?.ArchiveKey, target ?? new RecoveryTarget.Latest())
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
                request = RestoreWithManifest.SourceOf(asked, parsed.GetValue(from), target);
                spec = RestoreWithManifest.Describe(asked, parsed.IsGiven(from) ? "--from" : null);
            }

            if (source is not null && request.Volume is { } own && await LiveArchive.IsRefusedAsync(sourcePaths, cancellation))
            {
                throw new CliException($"The storage of {source.Name} refuses its archive, which may have another history; to restore that history, add /{own} to the URL in --from.");
            }

            var found = await ArchiveRestore.FindAsync(request with { Understood = understood, AllowsUnverified = parsed.GetValue(unverified) }, cancellation);
            using var archive = found.Archive;
            var point = found.Point;
            if (puts)
            {
                parsed.WarnNoEffect("with --in-place: the cluster keeps its folder", restoredDir);
            }
            else if (!namesSource)
            {
                parsed.WarnNoEffect("without --in-place: --from names the archive, --as and --as-dir the new cluster", name, dir);
            }

            bool isOwn = Guid.Parse(archive.Archive.Volume) == before?.Volume;
            spec = ArchiveRestore.Of(spec, archive, point, request.Follows);
            spec = spec with { Copies = manifest?.Number("spec.storage.copies") ?? spec.Copies, Fork = puts ? InPlaceRestore.ForkOf(before!, point, isOwn) : null };

            // Another volume's archive may bring a shape that cannot be divided.
            spec = puts && spec is not { Copies: 6, Groups: 1 } ? spec with { PageCopies = null, PageShards = 1 } : spec;
            spec.Validate();
            if (puts)
            {
                // With its own past it stays the cluster that it is; with another volume's it is a copy of that one.
                spec = isOwn ? spec with { CopyId = before!.CopyId } : spec;
                if (spec.Postgres != before!.Postgres)
                {
                    Console.WriteLine($"{spec.Name} ran PostgreSQL {spec.Postgres} then, and does so again.");
                }

                await InPlaceRestore.RunAsync(
                    before!, paths, new Lsn(point.At), typed, folder => ArchiveRestore.Write(folder, spec, archive, point), cancellation);
            }
            else
            {
                // Before there is a cluster, so that the command can be repeated.
                _ = await ClusterBuild.ResolveAsync(spec, paths, Console.WriteLine, cancellation);
                ArchiveRestore.Write(paths, spec, archive, point);
            }

            return await ClusterStart.StartAsync(spec, paths, parsed.GetValue(detach), cancellation, manifest);
        });
        return command;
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
        null => throw new CliException($"There is no cluster in {paths.Folder}; name the archive with --from.", CliException.WrongUsage),
        { Archive: null } spec => throw new CliException($"{spec.Name} has no archive; name one with --from.", CliException.WrongUsage),
        var spec => spec,
    };

    /// <returns>The target, and the time as it was understood, for people; null what is not given.</returns>
    private static (RecoveryTarget? Target, string? Understood) TargetOf(string? lsn, string? time, DateTimeOffset now)
    {
        if (lsn is not null && time is not null)
        {
            throw new CliException("--to-lsn and --to-time name two recovery targets; choose one.", CliException.WrongUsage);
        }

        if (lsn is not null)
        {
            return Lsn.TryParse(lsn, out var at) ? (new RecoveryTarget.AtLsn(at), null)
                : throw new CliException($"--to-lsn {lsn} is not an LSN; write one such as 0/1A2B3C4.", CliException.WrongUsage);
        }

        if (time is null)
        {
            return (null, null);
        }

        var moment = PastTime.Parse("--to-time", time, now);
        return (new RecoveryTarget.AtTime(moment), $"Target time: {PointInTime.Format(moment)}");
    }
}
