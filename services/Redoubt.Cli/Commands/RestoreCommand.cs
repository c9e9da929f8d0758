using System.CommandLine;
using System.Globalization;
using Redoubt.Archive;
using Redoubt.Cli.Archives;
using Redoubt.Cli.Local;
using Redoubt.Control.Values;
using Redoubt.Wal;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt restore</c>.</summary>
internal static class RestoreCommand
{
    private delegate Task<RestorePoint> Finder(RestorePlanner planner, CancellationToken cancellation);

    public static Command Create()
    {
        var from = new Option<string?>("--from", "--archive") { Description = "The archive: s3://bucket/prefix or file:///folder; with the volume's id behind it when there are several (with --in-place: the cluster's own)." };
        var key = ArchiveOptions.Key();
        var lsn = new Option<string?>("--to-lsn") { Description = "All up to this LSN, such as 0/1A2B3C4." };
        var time = new Option<string?>("--to-time") { Description = "All that was committed until then, such as '2026-03-01 12:30:00+01', '2026-03-01 12:30 Europe/Berlin' or '10 minutes ago' (without a zone: UTC). Without either: all that is archived." };
        var restored = new Option<string?>("--as") { Description = "Name of the new cluster." };
        var restoredDir = new Option<string?>("--as-dir") { Description = "Its folder (default: .redoubt/NEW)." };
        var inPlace = new Option<bool>("--in-place") { Description = "Put the cluster --name back instead; what it is now is kept beside it." };
        var follow = new Option<bool>("--follow") { Description = "Go on applying what is archived, read-only, until ./redoubt promote: a copy elsewhere, with nothing but the archive between." };
        var (name, dir) = (ClusterOptions.Name(), ClusterOptions.Dir());
        var port = new Option<int?>("--port") { Description = "Where its PostgreSQL listens; the next free port when it is in use (default: 5432, or as before)." };
        var detach = new Option<bool>("--detach") { Description = "Leave it running in the background." };
        var command = new Command(
            "restore", "Makes a cluster as it was at any moment, from its archive alone.\n\nExample: ./redoubt restore --from s3://backups/demo --to-time '2026-03-01 12:30:00' --as rescued --detach")
        {
            from, key, lsn, time, restored, restoredDir, inPlace, follow, name, dir, port, detach,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            bool puts = parsed.GetValue(inPlace), follows = parsed.GetValue(follow);
            if (puts == parsed.GetValue(restored) is not null)
            {
                throw new CliException("Name the new cluster with --as, or put one back with --in-place; not both.", CliException.WrongUsage);
            }

            if (follows && (puts || parsed.GetValue(lsn) is not null || parsed.GetValue(time) is not null))
            {
                throw new CliException("--follow applies all that is archived, in a new cluster: it goes with --from and --as, not with --to-lsn, --to-time or --in-place.", CliException.WrongUsage);
            }

            var (finder, understood) = Find(parsed.GetValue(lsn), parsed.GetValue(time), DateTimeOffset.UtcNow);
            finder = follows ? (planner, stop) => planner.AtCheckpointAsync(stop) : finder;
            var paths = puts ? ClusterOptions.Paths(parsed, name, dir, destructive: true) : ClusterPaths.Of(parsed.GetValue(restored)!, parsed.GetValue(restoredDir));
            var before = puts ? InPlaceRestore.Require(paths.TryLoad()?.Name ?? parsed.GetValue(name)!, paths) : null;
            if (!puts)
            {
                SnapshotRestoreCommand.RequireNew(parsed.GetValue(restored)!, paths);
            }

            var spec = (before ?? new ClusterSpec { Name = parsed.GetValue(restored)!, Volume = default }) with { Volume = Guid.NewGuid() };
            spec = spec with { Port = parsed.GetValue(port) ?? spec.Port };
            spec.Validate();
            string url = parsed.GetValue(from) ?? before?.Archive ?? throw new CliException("Name the archive with --from.", CliException.WrongUsage);
            using var archive = await ArchiveLocator.OpenAsync(
                url, parsed.GetValue(key) ?? before?.ArchiveKey, url.TrimEnd('/') == before?.Archive?.TrimEnd('/') ? before.Volume : null, cancellation);
            var point = await archive.AskAsync(a => finder(new RestorePlanner(a), cancellation), understood);
            Console.WriteLine($"{(follows ? "Following from" : point.IsEnd ? "The archive ends at" : "Restoring to")} {new Lsn(point.At)}{(point.Time == 0 ? "" : $", newest transaction {Show(point.Time)}")}");
            if (understood is not null)
            {
                Console.WriteLine(understood);
            }

            if (puts)
            {
                parsed.WarnNoEffect("with --in-place: the cluster keeps its folder", restoredDir);
            }
            else
            {
                parsed.WarnNoEffect("without --in-place: --from names the archive, --as and --as-dir the new cluster", name, dir);
            }

            spec = ArchiveRestore.Of(spec, archive, point, follows);
            if (puts)
            {
                // With its own past it stays the cluster that it is; with another volume's it is a copy of that one.
                spec = spec.RestoredFrom!.Volume == before!.Volume ? spec with { CopyId = before.CopyId } : spec;
                await InPlaceRestore.RunAsync(before!, paths, made => ArchiveRestore.Write(made, spec, archive, point), cancellation);
            }
            else
            {
                ArchiveRestore.Write(paths, spec, archive, point);
            }

            return await ClusterStart.StartAsync(spec, paths, parsed.GetValue(detach), cancellation);
        });
        return command;
    }

    /// <summary>A <c>TimestampTz</c> for people.</summary>
    public static string Show(long time) => TransactionTime.ToMoment(time).ToString("yyyy-MM-dd HH:mm:ss.ffffff'+00'", CultureInfo.InvariantCulture);

    /// <returns>Also the time as it was understood, for people; null when none is given.</returns>
    private static (Finder Finder, string? Understood) Find(string? lsn, string? time, DateTimeOffset now)
    {
        if (lsn is not null && time is not null)
        {
            throw new CliException("--to-lsn and --to-time name two moments; choose one.", CliException.WrongUsage);
        }

        if (lsn is not null)
        {
            return Lsn.TryParse(lsn, out var at) ? ((planner, cancellation) => planner.AtLsnAsync(at, cancellation), null)
                : throw new CliException($"--to-lsn {lsn} is no LSN; write one such as 0/1A2B3C4.", CliException.WrongUsage);
        }

        if (time is null)
        {
            return ((planner, cancellation) => planner.EndAsync(cancellation), null);
        }

        var moment = PastTime.Parse("--to-time", time, now);
        return ((planner, cancellation) => planner.AtTimeAsync(moment, cancellation), $"--to-time {UserText.Quote(time)} is {PointInTime.Format(moment)}");
    }
}
