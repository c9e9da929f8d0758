using System.Globalization;
using Redoubt.Archive;
using Redoubt.Control.Imports;
using Redoubt.Control.Restores;
using Redoubt.Local.Clusters;
using Redoubt.Local.Imports;
using Redoubt.Local.Requests;
using Redoubt.Orchestration.Restores;
using Redoubt.Wal;

namespace Redoubt.Local.Archives;

/// <summary>Puts a cluster back to an earlier moment under its own name. What it is now stays, whole, as a cluster beside it that is stopped.</summary>
internal static class InPlaceRestore
{
    /// <summary>The cluster as it is to be made again.</summary>
    /// <exception cref="CliException">There is none, or another one is copied from it, or it still copies itself.</exception>
    public static async Task<ClusterSpec> RequireAsync(string name, ClusterPaths paths, CancellationToken cancellation, bool rejoins = false)
    {
        var spec = ClusterSpec.Load(paths.Spec);
        var import = rejoins ? null : await ImportClient.ReadAsync(paths, cancellation);
        switch (InPlace.Against(
            !rejoins && spec?.Follows is not null, spec is not null, spec?.RestoredFrom is not null, new BranchFolder(paths).Exists,
            import is { IsSettled: false }, !rejoins && spec?.Peer is not null))
        {
            case InPlace.Obstacle.Peer:
                throw new CliException($"{name} has a peer, which cannot follow an in-place restore", $"run ./redoubt up {paths.Options(name)} --peer none first.");
            case InPlace.Obstacle.Import:
                throw new CliException(
                    $"{name} has an unfinished {import!.Title()}, and cannot be restored in place",
                    $"name a new cluster with --as, or run ./redoubt import cancel {paths.Options(name)} first.");
            case InPlace.Obstacle.NoDatabase:
                throw CliException.Usage($"There is no cluster in {paths.Folder} to restore in place", "leave --in-place out and name a new one with --as.");
            case InPlace.Obstacle.Standby:
                throw CliException.Usage($"{name} is a standby cluster of {spec!.Follows!.Place} and cannot be restored in place", "name a new cluster with --as.");
            case InPlace.Obstacle.StillCopying:
                throw new CliException($"{name} is still copying pages from its restore source", $"wait until ./redoubt status {paths.Options(name)} no longer reports that.");
            case InPlace.Obstacle.Branches:
                await BranchCalls.RequireNoneAsync(paths, name, rejoins ? "rejoin" : "be restored in place", cancellation);
                break;
        }

        return RestoreFiles.Needing(paths, spec!) is not { Count: > 0 } needing ? spec!.WithoutUpgrades() with { Term = null, Folders = null, Placements = null, Replicas = [.. spec.Replicas.Where(r => r.AsOf is null)] }
            : throw new CliException($"{string.Join(", ", needing)} still copies pages from {name}", "wait until that is done.");
    }

    /// <summary>The ancestry of the volume that takes the place of a cluster's.</summary>
    /// <exception cref="CliException">The point is of another major version, and not of the cluster's own past.</exception>
    public static VolumeFork ForkOf(ClusterSpec before, RestorePoint point, bool isOwn) => isOwn || point.Base.PgVersion == before.Postgres
        ? new VolumeFork(before.Volume.ToString("D"), point.Base.Volume, new Lsn(point.At).ToString(), point.Time == 0 ? null : TransactionTime.ToMoment(point.Time))
        : throw new CliException($"The archive is from PostgreSQL {point.Base.PgVersion}, and {before.Name} has {before.Postgres}", "restore it as a new cluster, with --as.");

    /// <summary>Proves the target, stops a cluster, puts it aside, and puts another one in its place.</summary>
    /// <param name="before">The cluster.</param>
    /// <param name="paths">Where it is.</param>
    /// <param name="target">The recovery target.</param>
    /// <param name="request">For <see cref="InPlaceRecord.Request"/>.</param>
    /// <param name="write">Writes the other one's files.</param>
    /// <param name="cancellation">Gives up; only before the cluster is put aside.</param>
    /// <exception cref="CliException">The target cannot be restored, the cluster does not stop, or a folder cannot be renamed.</exception>
    public static async Task RunAsync(
        ClusterSpec before, ClusterPaths paths, Lsn target, string request, Action<ClusterPaths> write, CancellationToken cancellation)
    {
        string name = before.Name, kept = string.Create(CultureInfo.InvariantCulture, $"{name[..Math.Min(name.Length, 18)]}-until-{DateTime.UtcNow:yyyyMMddHHmmss}");
        using var steps = new InPlaceSteps(paths, new(InPlaceRecord.CurrentFormat, name, before.Volume, kept, target.ToString(), request));
        await steps.RunAsync(write, cancellation);
    }

    /// <summary>Takes a restore that was killed as far as the start of its cluster.</summary>
    /// <param name="paths">The cluster.</param>
    /// <param name="request">Only the restore with this <see cref="InPlaceRecord.Request"/>; null: any.</param>
    /// <param name="cancellation">Gives up; only before the cluster is put aside.</param>
    /// <returns>Whether there was one.</returns>
    public static async Task<bool> ResumeAsync(ClusterPaths paths, string? request, CancellationToken cancellation)
    {
        if (InPlaceRecord.Unfinished(paths) is not { } record || (request ?? record.Request) != record.Request)
        {
            return false;
        }

        Console.WriteLine($"Finishing the in-place restore of {record.Name} to {record.Lsn}");
        if (InPlaceRecord.Unswitched(paths) is not null)
        {
            using var steps = new InPlaceSteps(paths, record);
            await steps.RunAsync(write: null, cancellation);
        }

        return true;
    }
}
