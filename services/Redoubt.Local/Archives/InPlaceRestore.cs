using System.Globalization;
using Redoubt.Archive;
using Redoubt.Control.Imports;
using Redoubt.Control.Restores;
using Redoubt.Local.Clusters;
using Redoubt.Local.Imports;
using Redoubt.Local.Requests;
using Redoubt.Local.Streams;
using Redoubt.Local.Supervision;
using Redoubt.Orchestration;
using Redoubt.Orchestration.Restores;
using Redoubt.Wal;

namespace Redoubt.Local.Archives;

/// <summary>Puts a cluster back to an earlier moment under its own name. What it is now stays, whole, as a cluster beside it that is stopped.</summary>
internal sealed class InPlaceRestore(ClusterSpec before, ClusterPaths paths, ClusterPaths kept, ClusterPaths made, Action<ClusterPaths> write) : IPlatform<InPlace.View, InPlace.Step>
{
    private InPlace.View _view = new(IsRecorded: false, HasComputes: true, IsKept: false);

    /// <summary>The cluster as it is to be made again.</summary>
    /// <exception cref="CliException">There is none, or another one is copied from it, or it still copies itself.</exception>
    public static async Task<ClusterSpec> RequireAsync(string name, ClusterPaths paths, CancellationToken cancellation)
    {
        var spec = ClusterSpec.Load(paths.Spec);
        var import = await ImportClient.ReadAsync(paths, cancellation);
        switch (InPlace.Against(
            spec?.Follows is not null, spec is not null, spec?.RestoredFrom is not null, new BranchFolder(paths).Exists,
            import is { IsSettled: false }))
        {
            case InPlace.Obstacle.Import:
                throw new CliException($"{name} has an unfinished {import!.Title()}, and cannot be restored in place; "
                    + $"name a new cluster with --as, or run ./redoubt import cancel {paths.Options(name)} first.");
            case InPlace.Obstacle.NoDatabase:
                throw new CliException($"There is no cluster in {paths.Folder} to restore in place; leave --in-place out and name a new one with --as.", CliException.WrongUsage);
            case InPlace.Obstacle.Standby:
                throw new CliException($"{name} is a standby cluster of {spec!.Follows!.Place} and cannot be restored in place; name a new cluster with --as.", CliException.WrongUsage);
            case InPlace.Obstacle.StillCopying:
                throw new CliException($"{name} is still copying pages from its restore source; wait until ./redoubt status {paths.Options(name)} no longer reports that.");
            case InPlace.Obstacle.Branches:
                await BranchCalls.RequireNoneAsync(paths, name, "be restored in place", cancellation);
                break;
        }

        return RestoreFiles.Needing(paths, spec!) is not { Count: > 0 } needing ? spec!.WithoutUpgrades() with { Folders = null, Replicas = [.. spec.Replicas.Where(r => r.AsOf is null)] }
            : throw new CliException($"{string.Join(", ", needing)} still copies pages from {name}; wait until that is done.");
    }

    /// <summary>The ancestry of the volume that takes the place of a cluster's.</summary>
    /// <exception cref="CliException">The point is of another major version, and not of the cluster's own past.</exception>
    public static VolumeFork ForkOf(ClusterSpec before, RestorePoint point, bool isOwn) => isOwn || point.Base.PgVersion == before.Postgres
        ? new VolumeFork(before.Volume.ToString("D"), point.Base.Volume, new Lsn(point.At).ToString(), point.Time == 0 ? null : TransactionTime.ToMoment(point.Time))
        : throw new CliException($"The archive is from PostgreSQL {point.Base.PgVersion}, and {before.Name} has {before.Postgres}; restore it as a new cluster, with --as.");

    /// <summary>Stops a cluster, puts it aside, and puts another one in its place.</summary>
    /// <param name="before">The cluster.</param>
    /// <param name="paths">Where it is.</param>
    /// <param name="write">Writes the other one's files.</param>
    /// <param name="cancellation">Gives up; only before anything has changed.</param>
    /// <exception cref="CliException">It does not stop, or its folder cannot be renamed.</exception>
    public static async Task RunAsync(ClusterSpec before, ClusterPaths paths, Action<ClusterPaths> write, CancellationToken cancellation)
    {
        string name = before.Name, kept = string.Create(CultureInfo.InvariantCulture, $"{name[..Math.Min(name.Length, 18)]}-until-{DateTime.UtcNow:yyyyMMddHHmmss}");
        string folder = Path.Combine(Path.GetDirectoryName(paths.Folder)!, kept);
        var made = new ClusterPaths(folder + ".new");
        try
        {
            await Workflow.RunAsync(InPlace.Plan, new InPlaceRestore(before, paths, new ClusterPaths(folder), made, write), cancellation);
        }
        catch (IOException e)
        {
            if (!Directory.Exists(paths.Folder))
            {
                Directory.Move(folder, paths.Folder);
            }

            throw new CliException($"{paths.Folder} cannot be renamed ({e.Message.TrimEnd('.')}); {name} is unchanged; ./redoubt status {paths.Options(name)} says whether it runs.");
        }
        finally
        {
            if (Directory.Exists(made.Folder))
            {
                Directory.Delete(made.Folder, recursive: true);
            }
        }

        // It archives no more: what it is told from now on is nobody's past. Beside the restored cluster it is a copy.
        (ClusterSpec.Load(new ClusterPaths(folder).Spec)! with { Name = kept, Archive = null, CopyId = Guid.NewGuid() }).Save(new ClusterPaths(folder).Spec);
        StreamCompatibility.HandOver(new ClusterPaths(folder), paths);
    }

    public Task<InPlace.View> ObserveAsync(CancellationToken cancellation) => Task.FromResult(_view);

    public async Task DoAsync(InPlace.Step step, CancellationToken cancellation)
    {
        switch (step)
        {
            case InPlace.Step.Record:
                write(made);
                new SecretFolder(paths).CopyTo(new SecretFolder(made));
                _view = _view with { IsRecorded = true };
                break;
            case InPlace.Step.StopComputes:
                await ClusterStop.RunAsync(paths, destroy: false, force: false, cancellation);
                _view = _view with { HasComputes = false };
                break;
            case InPlace.Step.KeepPresent:
                string name = Path.GetFileName(kept.Folder);
                StreamCompatibility.Copy(paths, made);
                new ImportFolder(paths).Save(null, null, null);
                Console.WriteLine($"The previous state of {before.Name} is kept as a stopped cluster. To undo: ./redoubt down {paths.Options(before.Name)}, then ./redoubt up --name {name} --dir {kept.Folder}");
                Console.WriteLine($"The snapshots stay with {name}.{(before.Archive is null ? "" : " It writes no archive until it is started with --archive URL" + (before.ArchiveKey is null ? "." : " --archive-key FILE."))}");
                Directory.Move(paths.Folder, kept.Folder);
                _view = _view with { IsKept = true };
                break;
            case InPlace.Step.Switch:
                Directory.Move(made.Folder, paths.Folder);
                _view = _view with { IsSwitched = true };
                break;
        }
    }
}
