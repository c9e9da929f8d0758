using System.Collections.Concurrent;
using System.Diagnostics;
using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Migration.Fencing;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Catalogs;
using Redoubt.Postgres.Queries;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>The steps of a cutover, which moves the writes from the source to the target (docs/decisions/0192).</summary>
internal sealed class Cutover(ImportRun run, Comparison comparison, Unreplicated unreplicated, AccessCopy access)
{
    private const string NextXid = "SELECT pg_current_xact_id()::text::bigint";

    /// <summary>A wait for a lock must not keep the source locked.</summary>
    private const string ShortLockTimeout = "SET lock_timeout = '2s'";

    /// <summary>The pause begins only when catching up takes less than this.</summary>
    private static readonly TimeSpan CaughtUp = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(20);

    private static readonly ParallelOptions AtOnce = new() { MaxDegreeOfParallelism = 8 };

    /// <summary>The databases whose rights have changed on the source since they were copied. The first stands for the roles too.</summary>
    private readonly ConcurrentBag<DatabaseRecord> _regranted = [];

    private List<DatabaseRecord> Databases => run.Record.Databases;

    private string[] Names => [.. Databases.Select(database => database.Name)];

    /// <summary>A cancel must reach the cluster's slots even if the other server never answers again.</summary>
    private bool IsCancelled => run.Order.Goal == ImportGoal.Cancel;

    /// <summary>Does all that can be done, or can refuse the cutover, while the source still takes writes.</summary>
    /// <param name="reverse">The reverse replication is set up too, and does not run yet.</param>
    public async Task PrepareAsync(bool reverse, CancellationToken cancellation)
    {
        run.Message = "Preparing the cutover.";
        await using var source = await run.Source.OpenAsync(null, cancellation);
        await comparison.RequireSameSchemaAsync(cancellation);
        await access.RunAsync(Databases, isFinal: true, cancellation);
        await Sessions.RequireLockableAsync(source, Names, cancellation);
        await RemoveReverseAsync(cancellation);
        if (reverse)
        {
            await PrepareReverseAsync(cancellation);
        }

        await CatchUpAsync(cancellation);
        await comparison.RequireSameRowsAsync(cancellation);
        foreach (var database in Databases)
        {
            await Fallback.EndWatchAsync(run, database, cancellation);
            await unreplicated.CopyEarlyAsync(database, cancellation);
        }

        // The steps above have written to the catalogs. Noting the catalogs' versions now saves reading their digests during the pause.
        await EachAsync(run.Source, (d, source) => run.SchemaChangeAsync(d, source, cancellation), cancellation);
        await EachAsync(run.Target, (d, target) => run.SchemaChangeAsync(d, target, cancellation, isTarget: true), cancellation);
        await CatchUpAsync(cancellation);
    }

    public async Task RecordLockAsync(CancellationToken cancellation)
    {
        foreach (var database in Databases)
        {
            await using var source = await run.Source.OpenAsync(database.Name, cancellation);
            database.SourceLock = await Holds.OfSourceAsync(source, cancellation);

            // The target gets the source's own values of the two parameters that lock it.
            var others = database.TargetLock.Skip(1).Select(hold => LoginFence.IsRaisedBy(hold) ? database.SourceLock[1] : hold);
            database.TargetLock = [database.SourceLock[0], .. others];
            await NoteRightsAsync(database, source, cancellation);
        }

        await CarryRightsAsync(cancellation);
        run.Record.LockedAtMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await run.SaveAsync(Stage.Locked, cancellation);
    }

    /// <summary>Begins the pause. It also ends the target's readers, whose locks would prolong it.</summary>
    public async Task LockAsync(CancellationToken cancellation)
    {
        run.Message = "Locking the source's writers out.";
        await using var server = await run.Source.OpenAsync(null, cancellation);
        await Sessions.RequireLockableAsync(server, Names, cancellation);
        await EachAsync(run.Source, (database, source) =>
            source.CommitAsync(database.SourceLock.Select(hold => hold.Apply).Prepend(ShortLockTimeout), cancellation), cancellation);

        // A session that was logging in has read the old settings, so wait until it is visible and can be ended.
        await WithinAsync(token => Sessions.AwaitLoginsAsync(server, Names, token), cancellation);
        await WithinAsync(token => Sessions.EndAsync(server, Names, token), cancellation);
        await Parallel.ForEachAsync(Names, AtOnce, async (name, _) => await LoginFence.ProveAsync(run.Source, name, cancellation));
        await EndReadersAsync(cancellation);
    }

    /// <summary>Copies the last changes, and proves that the source has committed nothing since.</summary>
    public async Task DrainAsync(CancellationToken cancellation)
    {
        run.Message = "Copying the last changes.";
        await using var server = await run.Source.OpenAsync(null, cancellation);
        long first = await server.ScalarAsync<long>(NextXid, cancellation);
        await RequireNoWriterAsync(server, cancellation);
        await EachAsync(run.Source, (database, source) => DrainAsync(database, source, cancellation), cancellation);
        await CompareRestAsync(cancellation);
        await CarryRightsAsync(cancellation);
        if (run.Record.HasReverse)
        {
            run.Message = "Creating the slots of the reverse replication.";
            await EachAsync(run.Target, (database, target) => CreateReverseSlotAsync(database, target, cancellation), cancellation);
        }

        await RequireNoWriterAsync(server, cancellation);

        // Each marker took one transaction id. If nobody else took any, no WAL has to be decoded.
        if (await server.ScalarAsync<long>(NextXid, cancellation) != first + Databases.Count + 1)
        {
            await EachAsync(run.Source, async (database, source) =>
            {
                if (await HasLateWritesAsync(database, source, cancellation))
                {
                    throw StillWrites($"A client of database \"{database.Name}\"");
                }
            }, cancellation);
        }
    }

    /// <summary>Gives up the cutover. The source is unlocked first, because the target may be the cause.</summary>
    public async Task UnlockAsync(CancellationToken cancellation)
    {
        run.Message = "Unlocking the source.";
        await EachAsync(run.Source, async (database, source) =>
        {
            // Sessions that have connected during the lock would stay read-only, so they are ended.
            bool wasLocked = (await Holds.ReadOnlyAsync(source, cancellation)).Release != database.SourceLock[0].Release;
            await source.CommitAsync(Holds.Release(database.SourceLock), cancellation);
            if (wasLocked)
            {
                await Sessions.EndAsync(source, [database.Name], cancellation);
            }
        }, cancellation);
        var next = IsCancelled ? Stage.Cancelling : Stage.Following;
        if (next == Stage.Following)
        {
            await EachAsync(run.Target, (d, target) => target.RunAsync($"ALTER SUBSCRIPTION {d.Slot} ENABLE", cancellation), cancellation);
        }
        else
        {
            await Fallback.CatchUpAsync(run, comparison, unreplicated, enables: true, cancellation);
        }

        Databases.ForEach(database => database.SourceLock = []);
        await run.SaveAsync(next, cancellation);
    }

    /// <summary>Ends the pause by opening the target. A database whose subscription is gone is open already.</summary>
    public async Task OpenAsync(CancellationToken cancellation)
    {
        run.Message = "Opening the target.";
        if (IsCancelled && run.Record.ClusterIsSource)
        {
            await FreeClusterAsync(cancellation);
        }

        await EndReadersAsync(cancellation);
        await EachAsync(run.Target, async (database, target) =>
        {
            if (await Subscriber.DropStatementsAsync(target, database.Slot, cancellation) is [_, ..] unsubscribe)
            {
                if (run.Record.IsReversed)
                {
                    await Fence.RemoveAsync(target, cancellation);
                }

                List<Hold> holds = [.. database.TargetLock.Where(h => !Holds.IsOfJob(h)), .. database.SourceLock.Where(Holds.IsOfJob)];
                await target.CommitAsync(
                    [.. unsubscribe, .. Holds.Release(database.Holds), .. database.Unpin, .. Holds.Release(holds)], cancellation);
                await Sessions.EndAsync(target, [database.Name], cancellation);
            }
        }, cancellation);
        run.Record.PauseMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - run.Record.LockedAtMs;
        Databases.ForEach(database => (database.Holds, database.Unpin, database.TargetLock) = (null, [], []));
        await run.SaveAsync(Stage.Opened, cancellation);
    }

    /// <summary>Checks each slot for late writes, and removes it. The source stays fenced.</summary>
    public async Task ReleaseSourceAsync(CancellationToken cancellation)
    {
        run.Message = "The target takes writes. Removing the slots from the source.";
        if (IsCancelled && !run.Record.ClusterIsSource && run.Record.HasReverse)
        {
            Fallback.WarnNotStarted(run);
            await RemoveReverseAsync(cancellation);
        }

        await Parallel.ForEachAsync(Databases, AtOnce, async (database, _) => await AddTriggersAsync(database, cancellation));
        foreach (var database in Databases)
        {
            await using (var source = await run.Source.OpenIfThereAsync(database.Name, cancellation))
            {
                if (source is not null && await Publisher.HasSlotAsync(source, database, cancellation))
                {
                    // The watch begins before the slot ends, so that no write falls between them.
                    (database.Writes, database.Files) = (null, null);
                    _ = await OldServer.LookAsync(run, database, source, run.Record.HasReverse, cancellation);
                    if (await HasLateWritesAsync(database, source, cancellation))
                    {
                        LateWrites.Add(run, database);
                    }

                    await run.SaveAsync(cancellation);
                }
            }

            await Publisher.RemoveAsync(run.Source, database, cancellation);
        }

        if (!run.Record.HasReverse)
        {
            await run.ForgetDigestsAsync(cancellation);
        }

        await run.SaveAsync(Stage.Released, cancellation);
    }

    /// <summary>Starts the reverse replication: source and target change places.</summary>
    public async Task ReverseAsync(CancellationToken cancellation)
    {
        run.Message = "The target takes writes. Starting the reverse replication.";
        var next = IsCancelled ? Stage.Cancelling : Stage.Following;
        if (next == Stage.Cancelling)
        {
            Fallback.WarnNotStarted(run);
        }

        foreach (var database in Databases.Where(_ => next == Stage.Following))
        {
            await using var old = await run.Source.OpenAsync(database.Name, cancellation);
            await DatabaseCopy.HoldAsync(run, database, old, cancellation);
            var digest = await run.Target.Server.InSessionAsync(database.Name, c => CatalogDigest.ReadAsync(c, cancellation), cancellation);
            await run.SaveDigestsAsync(database, digest, await CatalogDigest.ReadAsync(old, cancellation), cancellation);
            await old.RunAsync($"ALTER SUBSCRIPTION {ReverseName(database)} ENABLE", cancellation);
        }

        var record = run.Record;
        Databases.ForEach(d => (d.Slot, d.TargetLock, d.SourceLock, d.Marker) = (ReverseName(d), d.SourceLock, [], null));
        record.ClusterIsSource = !record.ClusterIsSource;
        record.IsReversed = true;
        record.HasReverse = false;
        record.Roles = [];
        await run.SaveAsync(next, cancellation);
    }

    public async Task RemoveReverseAsync(CancellationToken cancellation)
    {
        if (run.Record.HasReverse)
        {
            foreach (var database in Databases)
            {
                await Publisher.RemoveAsync(run.Target, database, cancellation);
            }

            foreach (var database in Databases)
            {
                await Subscriber.RemoveAsync(run.Source, database, cancellation);
            }

            run.Record.HasReverse = false;
            await run.SaveAsync(cancellation);
        }
    }

    public static string ReverseName(DatabaseRecord database) => database.Prefix + "back";

    private static CliException StillWrites(string who) =>
        new($"{who} goes on writing to the locked source, by passing its fence", "stop it, and repeat the cutover.");

    private static async Task<bool> HasLateWritesAsync(DatabaseRecord database, NpgsqlConnection source, CancellationToken cancellation) =>
        await SourceWrites.CountUnreplicatedAsync(source, cancellation) > database.UnreplicatedWrites
        || await Publisher.HasChangesAsync(source, database.Slot, database.Marker!, cancellation);

    /// <summary>A slot of an earlier attempt would send back what the target has applied since.</summary>
    private static async Task CreateReverseSlotAsync(DatabaseRecord database, NpgsqlConnection target, CancellationToken cancellation)
    {
        await target.ExecuteAsync(ShortLockTimeout, cancellation);
        await target.ExecuteAsync(
            "SELECT count(pg_drop_replication_slot(slot_name)::text) FROM pg_replication_slots WHERE slot_name = $1",
            cancellation, ReverseName(database));
        await target.ExecuteAsync(
            "SELECT FROM pg_create_logical_replication_slot($1::name, 'pgoutput')", cancellation, ReverseName(database));
    }

    private static async Task WithinAsync(Func<CancellationToken, Task> wait, CancellationToken cancellation, string? late = null)
    {
        using var timeout = cancellation.WithTimeout(DrainTimeout);
        try
        {
            await wait(timeout.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new CliException(
                late ?? "The last transactions did not reach the target in time; repeat the cutover when the source is quieter.");
        }
    }

    /// <summary>The target may take writes already, so the cluster stays locked. Its slots have nothing left to send.</summary>
    private async Task FreeClusterAsync(CancellationToken cancellation)
    {
        foreach (var database in Databases)
        {
            await Publisher.RemoveAsync(run.Source, database, cancellation);
            run.Warn($"Database \"{database.Name}\" of the cluster stays locked; if the target is lost for good, run there "
                + $"{LoginFence.HowToConnect}: " + string.Join("; ", Holds.Release(database.SourceLock)));
        }
    }

    private async Task PrepareReverseAsync(CancellationToken cancellation)
    {
        run.Message = "Preparing the reverse replication.";
        run.Record.HasReverse = true;
        await run.SaveAsync(cancellation);
        foreach (var database in Databases)
        {
            await using var source = await run.Source.OpenAsync(database.Name, cancellation);
            await using var target = await run.Target.OpenAsync(database.Name, cancellation);
            await Publisher.PublishAsync(target, ReverseName(database), cancellation);
            string conninfo = await Publisher.ConninfoAsync(run, run.Target, target, ReverseName(database), cancellation);
            await Subscriber.CreateAsync(source, ReverseName(database), conninfo, cancellation);
        }
    }

    private async Task CatchUpAsync(CancellationToken cancellation)
    {
        run.Message = "Waiting for the target to catch up.";
        foreach (var database in Databases)
        {
            // The connections take time too, and on a slow network more than the limit.
            var last = TimeSpan.MaxValue;
            for (int noBetter = 0; last > CaughtUp && (noBetter < 3 || last > 4 * CaughtUp);)
            {
                long began = Stopwatch.GetTimestamp();
                await comparison.CatchUpAsync(database, cancellation);
                noBetter += Stopwatch.GetElapsedTime(began) >= last ? 1 : 0;
                last = Stopwatch.GetElapsedTime(began);
            }
        }
    }

    private async Task DrainAsync(DatabaseRecord database, NpgsqlConnection source, CancellationToken cancellation)
    {
        await using var target = await run.Target.OpenAsync(database.Name, cancellation);
        await source.ExecuteAsync(ShortLockTimeout, cancellation);
        await target.ExecuteAsync($"{ShortLockTimeout}; ALTER SUBSCRIPTION {database.Slot} ENABLE", cancellation);
        database.UnreplicatedWrites = await SourceWrites.CountUnreplicatedAsync(source, cancellation);
        string marker = database.Marker = await Publisher.MarkAsync(source, cancellation);
        await WithinAsync(token => Subscriber.AwaitAsync(run, target, database, marker, token), cancellation);

        // This commit makes the worker's asynchronous ones durable. It fails if the target has crashed since they were seen.
        await target.RunAsync($"ALTER SUBSCRIPTION {database.Slot} DISABLE", cancellation);
        await Publisher.RequireCompleteAsync(source, database.Slot, cancellation);

        // The target comes before the refresh of its views, which would make its digest necessary.
        string? ofTarget = await run.SchemaChangeAsync(database, target, cancellation, isTarget: true);
        await unreplicated.CopyLastAsync(database, source, target, withJobs: true, cancellation);
        if ((ofTarget ?? await run.SchemaChangeAsync(database, source, cancellation)) is { } change)
        {
            throw new CliException(
                $"A schema has changed during the cutover: in database \"{database.Name}\", {change}", "repeat the cutover.");
        }

        await NoteRightsAsync(database, source, cancellation);
    }

    private Task CompareRestAsync(CancellationToken cancellation) =>
        Databases.SelectMany(database => database.UnprovedTables ?? []).FirstOrDefault() is not { } table ? Task.CompletedTask
            : WithinAsync(
                comparison.RequireSameRestAsync,
                cancellation,
                $"Table {table} could not be locked for its comparison, which takes too long for the pause; let the import's user update "
                + "it, and repeat the cutover when no long transaction writes to it.");

    private async Task NoteRightsAsync(DatabaseRecord database, NpgsqlConnection source, CancellationToken cancellation)
    {
        if (!await access.HasPrivilegesAsync(database, source, cancellation)
            || (database == Databases[0] && !await access.HasRolesAsync(source, cancellation)))
        {
            _regranted.Add(database);
        }
    }

    private Task CarryRightsAsync(CancellationToken cancellation)
    {
        var changed = Databases.FindAll(_regranted.Contains);
        _regranted.Clear();
        return changed.Count == 0 ? Task.CompletedTask : access.RunAsync(changed, isFinal: true, cancellation);
    }

    private async Task AddTriggersAsync(DatabaseRecord database, CancellationToken cancellation)
    {
        await using var old = await run.Source.OpenIfThereAsync(database.Name, cancellation);
        try
        {
            if (old is not null)
            {
                await Fence.RaiseAsync(old, admitsAdministrators: run.Record.HasReverse, cancellation);
            }
        }
        catch (PostgresException e) when (!Failures.IsOutage(e))
        {
            // No client can log in without them either. A database that follows gets them before its schema is next compared.
        }
    }

    private async Task RequireNoWriterAsync(NpgsqlConnection source, CancellationToken cancellation)
    {
        if (await Sessions.WriterAsync(source, Names, cancellation) is { } role)
        {
            throw StillWrites($"Role \"{role}\"");
        }

        await Sessions.RequireLockableAsync(source, Names, cancellation);
    }

    private async Task EndReadersAsync(CancellationToken cancellation)
    {
        await using var target = await run.Target.OpenAsync(null, cancellation);
        await Sessions.EndAsync(target, Names, cancellation);
    }

    private Task EachAsync(Endpoint side, Func<DatabaseRecord, NpgsqlConnection, Task> work, CancellationToken cancellation) =>
        Parallel.ForEachAsync(Databases, AtOnce, async (database, _) =>
        {
            await using var connection = await side.OpenAsync(database.Name, cancellation);
            await work(database, connection);
        });
}
