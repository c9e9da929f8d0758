using Npgsql;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Fencing;
using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Logical;

/// <summary>A database that the writers have left. The sessions are in it.</summary>
internal static class OldServer
{
    /// <summary>
    /// Lets the clients log in again behind a <see cref="Fence"/>, because libpq tries no other host after a refused login. A database
    /// that follows the new server always gets one: its statistics count the worker's writes too.
    /// </summary>
    /// <returns>The holds that are left.</returns>
    public static async Task<List<Hold>> AdmitAsync(NpgsqlConnection old, List<Hold> locks, bool follows, CancellationToken cancellation)
    {
        if (follows || await Fence.HasClientsAsync(old, cancellation))
        {
            await Fence.RaiseAsync(old, admitsAdministrators: true, cancellation);
        }

        // A role may have been dropped since.
        foreach (string statement in Holds.Release(locks.Where(Holds.IsOfConnect)))
        {
            await old.TryAsync(statement, cancellation);
        }

        return locks.FindAll(hold => !Holds.IsOfConnect(hold));
    }

    /// <summary>Before its large objects and unlogged tables are replaced, which no comparison of rows covers.</summary>
    /// <exception cref="MigrationException">That would erase a late write, and the user has not consented.</exception>
    public static async Task RequireUnwrittenAsync(
        ImportRun run, DatabaseRecord database, NpgsqlConnection old, CancellationToken cancellation)
    {
        const string Subject = "late writes";
        var unlogged = (await TableCopy.ListAsync(old, TableCopy.Unlogged, cancellation)).Select(table => table.Name);
        if ((LateWrites.HasUnlocated(run, database) || unlogged.Intersect(database.LateTables ?? []).Any())
            && !run.Skips.Has(database.Name, Subject))
        {
            const string Problem = "The old server may have late writes to large objects or unlogged tables, which would be replaced.";
            run.Require([new(Severity.Blocker, "late-write", database.Name, Problem, "Save what you need of them.") { Subject = Subject }]);
        }
    }

    /// <summary>Records the writes since the last look.</summary>
    /// <returns>Whether the record has changed.</returns>
    public static async Task<bool> LookAsync(
        ImportRun run, DatabaseRecord database, NpgsqlConnection old, bool follows, CancellationToken cancellation)
    {
        var before = (database.HasLateWrite, database.LateTables, database.Writes, database.Files);
        if (follows && run.Record.IsReversed && !database.TargetLock.Exists(Holds.IsOfConnect))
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
