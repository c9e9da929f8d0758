using Npgsql;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Fencing;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>Watches and fences a database of the old server after a cutover. Sessions must be in that database.</summary>
internal static class OldServer
{
    /// <summary>
    /// Runs <paramref name="copy"/> on a fenced database with its CONNECT privileges restored, so that it compares them as they will be
    /// once the fence is lifted. CONNECT is then revoked again. All of that is one transaction, so no other session sees it granted.
    /// </summary>
    public static async Task<List<Obstacle>> WithConnectAsync(
        ImportRun run, DatabaseRecord database, NpgsqlConnection old, Func<Task<List<Obstacle>>> copy, CancellationToken cancellation)
    {
        await old.ExecuteAsync("BEGIN; SET LOCAL lock_timeout = '5s'", cancellation);

        // A statement may fail, because its role may have been dropped or renamed since.
        foreach (string statement in Holds.Release(database.TargetLock.Where(Holds.IsOfConnect)))
        {
            await old.AttemptAsync([statement], cancellation);
        }

        var found = await copy();
        var revoked = await Holds.OfConnectAsync(old, cancellation);
        database.TargetLock = [.. database.TargetLock.Where(hold => !Holds.IsOfConnect(hold)), .. revoked];
        await run.SaveAsync(cancellation);
        foreach (string statement in revoked.Select(hold => hold.Apply).Append("COMMIT"))
        {
            await old.RunAsync(statement, cancellation);
        }

        return found;
    }

    /// <summary>Whether these holds keep clients from logging in. Release 0.4.0 has let them in again.</summary>
    public static bool RefusesLogins(List<Hold> holds) => holds.Exists(hold => Holds.IsOfConnect(hold) || LoginFence.IsRaisedBy(hold));

    /// <summary>The sentence that tells how to reopen the old server's database; null while there is no old server.</summary>
    public static string? HowToLift(ImportRecord record, DatabaseRecord database)
    {
        IEnumerable<string>? statements = record switch
        {
            { Stage: Stage.Released, HasReverse: false } => Holds.Release(database.SourceLock),
            { Stage: Stage.Cancelled, IsReversed: true } => Holds.Release(database.TargetLock),
            { Stage: Stage.Following, IsReversed: true } =>
                [.. Subscriber.DropStatements(database.Slot), .. Holds.Release(database.Holds), .. Holds.Release(database.TargetLock)],
            _ => null,
        };
        string when = record.HasEnded ? "" : " if the new server is lost, with sequences that may lag by seconds";
        return statements is null ? null
            : $"Database \"{database.Name}\" of the old server stays locked; to open it{when}, run there {LoginFence.HowToConnect}: "
                + string.Join("; ", statements.Append(Fence.Drop));
    }

    /// <summary>Checks for late writes before large objects and unlogged tables are replaced, which no comparison of rows covers.</summary>
    /// <exception cref="CliException">That would erase a late write, and the user has not consented.</exception>
    public static async Task RequireUnwrittenAsync(
        ImportRun run, DatabaseRecord database, NpgsqlConnection old, CancellationToken cancellation)
    {
        var unlogged = (await TableCopy.ListAsync(old, TableCopy.Unlogged, cancellation)).Select(table => table.Name);
        if ((LateWrites.HasUnlocated(run, database) || unlogged.Intersect(database.LateTables ?? []).Any())
            && !run.Skips.Has(database.Name, Consents.LateWrites))
        {
            const string Problem = "The old server may have late writes to large objects or unlogged tables, which would be replaced.";
            const string Fix = "Save what you need of them.";
            run.Require([Consents.Ask(run.Skips, Consents.LateWrites, "late-write", database.Name, Problem, Fix)]);
        }
    }

    /// <summary>Records the writes since the last look.</summary>
    /// <returns>Whether the record has changed.</returns>
    public static async Task<bool> LookAsync(
        ImportRun run, DatabaseRecord database, NpgsqlConnection old, bool follows, CancellationToken cancellation)
    {
        var before = (database.HasLateWrite, database.LateTables, database.Writes, database.Files);
        if (follows && run.Record.IsReversed)
        {
            await Fence.ExtendAsync(old, cancellation);
        }

        LateWrites.Add(run, database, await Fence.WrittenAsync(old, cancellation) ?? []);
        if (!LateWrites.HasUnlocated(run, database))
        {
            long writes = follows ? await SourceWrites.CountLargeObjectsAsync(old, cancellation)
                : await SourceWrites.CountAsync(old, cancellation);
            long? files = follows ? null : await SourceWrites.FilesAsync(old, cancellation);
            if (SourceWrites.HasGrown(database.Writes, writes) || (database.Files ?? files) != files)
            {
                LateWrites.Add(run, database);
            }

            (database.Writes, database.Files) = (writes, files);
        }

        return before != (database.HasLateWrite, database.LateTables, database.Writes, database.Files);
    }
}
