using Npgsql;
using Redoubt.CommandLine;
using Redoubt.Control.Imports;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Gateway;
using Redoubt.Local.Imports;
using Redoubt.Local.Requests;
using Redoubt.Local.Snapshots;
using Redoubt.Local.Supervision;
using Redoubt.Local.Upgrades;
using Redoubt.Processes;
using Redoubt.Protocol.V1;

namespace Redoubt.Cli.Commands.Upgrades;

/// <summary>
/// <c>./redoubt upgrade --rollback</c>. It stops the cluster and edits its files, so the newer PostgreSQL need not work.
/// </summary>
internal static class Rollback
{
    /// <summary>The hint with the command that deletes a kept volume.</summary>
    public static string HowToFree(ClusterSpec spec, string snapshot, string options)
    {
        var kept = spec.Kept!.First(volume => volume.Snapshots.Any(s => s.Name == snapshot));
        string others = string.Join(", ", kept.Snapshots.Select(s => s.Name).Where(name => name != snapshot));
        return $"To free the space of PostgreSQL {kept.Postgres}: ./redoubt snapshot delete {snapshot} {options}"
            + (others.Length == 0 ? "" : $", and the same for {others}");
    }

    public static async Task<int> RunAsync(LocalCall call, bool force)
    {
        var paths = call.Paths(destructive: true);
        var spec = paths.RequireSpec();
        var cancellation = call.Cancellation;
        string options = paths.Options(spec.Name);
        var status = await ControlClient.TryStatusAsync(paths, cancellation);
        if (RollbackMarks.IsUnfinished(paths, spec))
        {
            var resumed = new Result(spec.Kept![^1].Postgres, spec.Postgres, null, false, "The rollback was interrupted, and goes on.");
            Console.WriteLine(resumed.Message);
            return await FinishAsync(spec, resumed);
        }

        var point = await RequireAsync(spec, status, paths, cancellation);
        var lost = RollbackMarks.IsClosed(paths, spec)
            ? new LostCommits(Commits: 0, IsExact: true)
            : await CountAsync(status, paths, point, cancellation);
        var result = new Result(spec.Postgres, point.Postgres, lost.Commits, lost.IsExact, lost.Describe());
        Console.WriteLine(result.Message);
        if (lost.Commits != 0 && !force)
        {
            string count = status is null ? $"start it with ./redoubt up {options} to have them counted, or " : "";
            var refusal = new CliException($"{spec.Name} is unchanged", $"{count}repeat the command with --force to lose those commits.");
            call.Print(new Report(result) { Failure = refusal });
        }

        await Prerequisites.PrepareAsync(spec with { Postgres = point.Postgres }, paths, Console.WriteLine, cancellation);
        Console.WriteLine($"Reading the snapshot {point.Snapshot}");
        await RollbackProof.RequireAsync(spec, paths, isRunning: status is not null, cancellation);

        // Reading the snapshot may have taken hours, during which the cluster was in use, so the checks are repeated.
        string[] branches = [.. new BranchFolder(paths).Volumes];
        _ = await RequireAsync(spec, status, paths, cancellation);
        var snapshots = status is null ? [] : await ListAsync(paths, cancellation);
        bool wasClosed = RollbackMarks.IsClosed(paths, spec);
        if (!force && !wasClosed)
        {
            _ = await UpgradeClient.AskAsync(paths, new UpgradeRequest(UpgradeVerb.CloseForRollback), cancellation);
        }

        if (status is not null)
        {
            _ = await ClusterStop.RunAsync(paths, destroy: false, force: false, CancellationToken.None);
        }

        return await FinishAsync(await SwitchAsync(paths, point, snapshots, branches, needsMark: !force), result);

        async Task<int> FinishAsync(ClusterSpec back, Result result)
        {
            string kept = back.Kept![^1].Snapshots[^1].Name, options = paths.Options(back.Name);
            Console.WriteLine(
                $"The state of PostgreSQL {result.From} is kept: ./redoubt snapshot restore {kept} --as NAME {options} opens it.");
            Console.WriteLine(HowToFree(back, kept, options));
            foreach (string stream in new StreamFolder(paths).Names())
            {
                Console.WriteLine($"Stream {stream} stops; delete it, and create one with another destination.");
            }

            int exitCode = LockFile.IsHeld(paths.Lock)
                ? await ClusterStart.JoinAsync(paths, cancellation)
                : await ClusterStart.StartAsync(back, paths, detach: true, cancellation);
            RollbackMarks.Finish(paths, back);
            call.Print(new Report(result with { RolledBack = true, KeptSnapshot = kept }));
            return exitCode;
        }
    }

    /// <summary>Returns the point to roll back to, or throws if the cluster's state forbids a rollback.</summary>
    private static async Task<RollbackPoint> RequireAsync(
        ClusterSpec spec, ClusterStatus? status, ClusterPaths paths, CancellationToken cancellation)
    {
        string options = paths.Options(spec.Name);
        if (status?.Upgrade?.To is { } major && major != spec.Postgres)
        {
            throw new CliException($"{spec.Name} is being upgraded to PostgreSQL {major}", "run this again when that has ended.");
        }

        var point = spec.Rollback ?? throw new CliException(
            $"{spec.Name} has no upgrade to roll back, or its snapshot is deleted", $"see ./redoubt snapshot list {options}");
        if (await ImportClient.ReadAsync(paths, cancellation) is { IsSettled: false } import)
        {
            throw new CliException($"{spec.Name} has an unfinished {import.Title()}", $"run ./redoubt import cancel {options} first.");
        }

        if (ArchiveRefusal.IsKnown(paths, spec))
        {
            throw new CliException($"{spec.Name} is not rolled back, because {ArchiveRefusal.Obstacle}.");
        }

        // Branches that the upgrade has ended may still have records. Only other branches prevent a rollback.
        if (new BranchFolder(paths).Volumes.Except(spec.Kept!.SelectMany(kept => kept.Branches ?? [])).Any())
        {
            await BranchCalls.RequireNoneAsync(paths, spec.Name, "be rolled back", cancellation);
        }

        return point;
    }

    private static async Task<LostCommits> CountAsync(
        ClusterStatus? status, ClusterPaths paths, RollbackPoint point, CancellationToken cancellation)
    {
        try
        {
            if (status is { Processes: [{ State: ProcessStates.Ready or ProcessStates.Sleeping }, ..] })
            {
                await using var awake = await AwakeHold.OpenAsync(paths, status, cancellation);
                return await LostCommits.CountAsync(
                    new NpgsqlConnection(LocalDatabase.ConnectionString(status)), point.NextXid, cancellation);
            }
        }
        catch (CliException e)
        {
            Console.Error.WriteLine(e.Message);
        }

        return new LostCommits(Commits: null);
    }

    /// <summary>Lists the volume's snapshots. The list is empty if storage does not answer; the next supervisor lists them then.</summary>
    private static async Task<IReadOnlyList<Snapshot>> ListAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        try
        {
            using var client = await SnapshotClient.OpenAsync(paths, cancellation);
            return await client.ListAsync(cancellation);
        }
        catch (CliException)
        {
            return [];
        }
    }

    /// <summary>Commits the rollback by one write of <c>cluster.json</c>. The lock keeps a supervisor from reading the old file.</summary>
    private static async Task<ClusterSpec> SwitchAsync(
        ClusterPaths paths, RollbackPoint point, IReadOnlyList<Snapshot> snapshots, string[] checkedBranches, bool needsMark)
    {
        await using var held = await ClusterStop.LockAsync(paths, CancellationToken.None);
        var spec = ClusterSpec.Load(paths.Spec) is { } stopped && stopped.Rollback == point ? stopped
            : throw new CliException("Another command has just rolled the cluster back, or deleted its snapshot", "see ./redoubt status.");
        if (needsMark && !RollbackMarks.IsClosed(paths, spec))
        {
            throw new CliException(
                $"{spec.Name} has served again since the count", $"run ./redoubt up {paths.Options(spec.Name)}, and repeat the command.");
        }

        string[] branches = [.. new BranchFolder(paths).Volumes];
        if (branches.Except(checkedBranches).Any())
        {
            throw new CliException(
                $"{spec.Name} has just got a branch, and is not rolled back", $"run ./redoubt up {paths.Options(spec.Name)}");
        }

        var back = VolumeSwitch.Back(spec, snapshots, branches) with { Replacing = null };
        RollbackMarks.Begin(paths, back);
        back.Save(paths.Spec);
        NativeIo.SyncDirectory(paths.Folder);
        return back;
    }

    /// <summary>What <c>-o json</c> prints.</summary>
    private sealed record Result(int From, int To, long? LostCommits, bool IsExact, string Message)
    {
        public bool RolledBack { get; init; }

        /// <summary>The snapshot with the last state of the newer version.</summary>
        public string? KeptSnapshot { get; init; }
    }
}
