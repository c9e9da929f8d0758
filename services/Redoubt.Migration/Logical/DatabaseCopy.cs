using System.Collections.Concurrent;
using System.Security.Cryptography;
using Npgsql;
using Npgsql.Replication;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Schemas;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Catalogs;
using Redoubt.Postgres.Queries;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>The first copy of a database: schema and rows in the snapshot of a new slot, then indexes (docs/decisions/0190).</summary>
internal sealed class DatabaseCopy(ImportRun run, Unreplicated unreplicated, AccessCopy access)
{
    private const int TablesAtOnce = 4;
    private const string BeginSnapshot = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY";

    /// <summary>Later versions have more columns, so they are read as JSON.</summary>
    private const string Definition = """
        SELECT format('CREATE DATABASE %I TEMPLATE template0 OWNER %s ENCODING %L LC_COLLATE %L LC_CTYPE %L',
            datname, datdba::regrole, pg_encoding_to_char(encoding), datcollate, datctype)
          || CASE j ->> 'datlocprovider'
            WHEN 'i' THEN format(' LOCALE_PROVIDER icu ICU_LOCALE %L', coalesce(j ->> 'datlocale', j ->> 'daticulocale'))
              || coalesce(' ICU_RULES ' || quote_literal(j ->> 'daticurules'), '')
            WHEN 'b' THEN format(' LOCALE_PROVIDER builtin BUILTIN_LOCALE %L', j ->> 'datlocale')
            WHEN 'c' THEN ' LOCALE_PROVIDER libc' ELSE '' END
        FROM pg_database d, to_jsonb(d) j WHERE datname = current_database()
        """;

    /// <summary>Describes the oldest open transaction, for which a new slot waits. It uses only columns that every role can see.</summary>
    private const string Blocker = """
        SELECT what FROM (
          SELECT format('the transaction of process %s (role %I, database %I)', pid, usename, datname), age(backend_xid)
            FROM pg_stat_activity WHERE backend_xid IS NOT NULL AND application_name !~ '^redoubt_import'
          UNION ALL SELECT format('the prepared transaction %L in database %I', gid, database), age(transaction) FROM pg_prepared_xacts
        ) t (what, age) ORDER BY age DESC LIMIT 1
        """;

    /// <summary>The dump that was taken with the rows of this slot, kept for building the indexes. A restart loses it.</summary>
    private (string Slot, SchemaDump Dump)? _indexes;

    /// <summary>Takes the database's name on the target. From then on the import may drop what has that name.</summary>
    public async Task ClaimAsync(DatabaseRecord database, CancellationToken cancellation)
    {
        await using (var target = await run.Target.OpenIfThereAsync(database.Name, cancellation))
        {
            if (target is null && await IsClosedAsync(database, cancellation))
            {
                throw new CliException($"Database \"{database.Name}\" of the target takes no connections", "drop it, or cancel.");
            }

            if (target is not null && await Emptiness.FirstObjectAsync(target, cancellation) is { } content)
            {
                throw new CliException($"Database \"{database.Name}\" of the target is no longer empty", $"drop {content}, or cancel.");
            }

            database.Original = target is null ? null : await target.ScalarAsync<string>(Definition, cancellation);
        }

        await SaveAsync(database, Copy.Claimed, cancellation);
    }

    public async Task CopyRowsAsync(DatabaseRecord database, CancellationToken cancellation)
    {
        run.Message = $"Copying the schema of database \"{database.Name}\".";
        run.Progress = new CopyProgress();
        if (database.Slot.Length > 0)
        {
            await Subscriber.RemoveAsync(run.Target, database, cancellation);
        }

        await Publisher.RemoveAsync(run.Source, database, cancellation);
        database.Slot = database.Prefix + RandomNumberGenerator.GetHexString(6, lowercase: true);
        await run.SaveAsync(cancellation);
        try
        {
            await FillAsync(database, cancellation);
        }
        catch when (!cancellation.IsCancellationRequested)
        {
            // Without its snapshot the slot only fills the source's disk until the next attempt.
            await Publisher.RemoveAsync(run.Source, database, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        run.Record.BytesCopied += run.Progress.Bytes;
        run.Progress = new CopyProgress();
        await SaveAsync(database, Copy.Filled, cancellation);
    }

    /// <summary>No change is applied yet, so no index needs to be built concurrently, which could hide rows from the worker.</summary>
    public async Task BuildIndexesAsync(DatabaseRecord database, CancellationToken cancellation)
    {
        run.Message = $"Building the indexes and constraints of database \"{database.Name}\".";
        var dump = _indexes?.Slot == database.Slot ? _indexes.Value.Dump : null;
        _indexes = null; // after an error the user may change the schema, or skip more
        if (dump is null)
        {
            await using var source = await run.Source.OpenAsync(database.Name, cancellation);
            dump = await SchemaDump.ReadAsync(run.Host.DumpAsync, run.Source, source, null, cancellation);
            if (await run.SchemaChangeAsync(database, source, cancellation) is not null)
            {
                run.Record.BytesCopied = 0;
                await SaveAsync(database, Copy.Claimed, cancellation); // these indexes are not those of the copied rows
                return;
            }
        }

        await using var target = await run.Target.OpenAsync(database.Name, cancellation);
        await target.TryAsync("SET session_replication_role = replica", cancellation); // event triggers are among the statements
        var load = new SchemaLoad(dump, target) { Resumes = true };
        await load.RunAsync(dump.Indexes, cancellation);
        await load.CompareAsync(cancellation);
        run.Require(load.Found.ConvertAll(one => one.Obstacle));
        await access.RunAsync([database], isFinal: false, cancellation);
        await unreplicated.CopyEarlyAsync(database, cancellation);
        run.Message = $"Analyzing database \"{database.Name}\".";
        var tables = await target.TextsAsync(
            $"SELECT c.oid::regclass::text FROM {Scope.Relations} "
            + $"WHERE relkind IN ('r', 'p', 'm') AND NOT relispartition AND {Scope.UserRelation}",
            cancellation);
        foreach (string[] some in tables.Chunk(100))
        {
            await target.RunAsync($"ANALYZE {string.Join(", ", some)}", cancellation);
        }

        await SaveAsync(database, Copy.Indexed, cancellation);
    }

    public async Task SubscribeAsync(DatabaseRecord database, CancellationToken cancellation)
    {
        run.Message = $"Subscribing database \"{database.Name}\".";
        await using var source = await run.Source.OpenAsync(database.Name, cancellation);
        await using var target = await run.Target.OpenAsync(database.Name, cancellation);
        await HoldAsync(run, database, target, cancellation);
        await run.SaveDigestsAsync(database, null, await CatalogDigest.ReadAsync(target, cancellation), cancellation);

        // A subscription that has run knows how far it has applied, and must stay. One that has not may have an older password.
        if (!await target.ScalarAsync<bool>("SELECT subenabled FROM pg_subscription WHERE subname = $1", cancellation, database.Slot))
        {
            await target.CommitAsync(await Subscriber.DropStatementsAsync(target, database.Prefix, cancellation), cancellation);
            string conninfo = await Publisher.ConninfoAsync(run, run.Source, source, database.Slot, cancellation);
            await Subscriber.CreateAsync(target, database.Slot, conninfo, cancellation);
            await target.RunAsync($"ALTER SUBSCRIPTION {database.Slot} ENABLE", cancellation);
        }

        await SaveAsync(database, Copy.Subscribed, cancellation);
    }

    /// <summary>Puts the target back as it was before the claim.</summary>
    public async Task DropAsync(DatabaseRecord database, CancellationToken cancellation)
    {
        if (database.Copy != Copy.New)
        {
            await ReplaceAsync(database, _ => database.Original, cancellation);
        }
    }

    /// <summary>
    /// Whether a claimed database may have commits of its own. A copy is empty or read-only until its cutover, but a record that was
    /// restored from before the cutover does not show it.
    /// </summary>
    public async Task<bool> IsInUseAsync(DatabaseRecord database, CancellationToken cancellation)
    {
        await using var target = database.Copy == Copy.New ? null : await run.Target.OpenIfThereAsync(database.Name, cancellation);
        return target is not null && !await Holds.IsReadOnlyAsync(target, cancellation)
            && await Emptiness.FirstObjectAsync(target, cancellation) is not null;
    }

    /// <summary>Records and applies what a subscriber needs with its present schema.</summary>
    public static async Task HoldAsync(ImportRun run, DatabaseRecord database, NpgsqlConnection subscriber, CancellationToken cancellation)
    {
        var held = database.Holds ?? await Holds.OfWorkerAsync(subscriber, cancellation);
        var gone = await Holds.VoidAsync(subscriber, [.. Holds.Release(held.Where(Holds.IsOfSchema)), .. database.Unpin], cancellation);
        var needed = await Holds.OfSchemaAsync(subscriber, cancellation);
        if (database.Holds is null || gone.Count + needed.Count > 0)
        {
            database.Holds = [.. held.Where(hold => !gone.Contains(hold.Release)).Union(needed)];
            database.Unpin = [.. database.Unpin.Except(gone)];
            await run.SaveAsync(cancellation);
        }

        await subscriber.CommitAsync(held.Where(hold => !Holds.IsOfSchema(hold)).Concat(needed).Select(hold => hold.Apply), cancellation);
    }

    private async Task FillAsync(DatabaseRecord database, CancellationToken cancellation)
    {
        await using var source = await run.Source.OpenAsync(database.Name, cancellation);
        string snapshot = await NameBlockerAsync(BeginAsync(database, source, cancellation), cancellation);
        run.Message = $"Copying the schema of database \"{database.Name}\".";
        var tables = await TableCopy.ListAsync(source, Scope.ReplicatedTable, cancellation);
        await Publisher.RequireCompleteAsync(source, database.Slot, cancellation);
        await run.SaveDigestsAsync(database, await CatalogDigest.ReadAsync(source, cancellation), null, cancellation);
        var dump = await SchemaDump.ReadAsync(run.Host.DumpAsync, run.Source, source, snapshot, cancellation);
        var defaults = await ServerDefaults.ReadAsync(run.Source, database.Name, cancellation);
        var pins = await Holds.PinsAsync(source, defaults.GetValueOrDefault("search_path"), cancellation);
        database.Unpin = [.. Holds.Release(pins.Values)];
        database.Holds = null;
        await ReplaceAsync(database, major => dump.CreateDatabase(database.Name, major), cancellation);
        await using (var target = await run.Target.OpenAsync(database.Name, cancellation))
        {
            // The target is read-only until the cutover, which gives it the source's own value of that parameter.
            var readOnly = await Holds.ReadOnlyAsync(source, cancellation);
            database.TargetLock = [readOnly];
            await target.RunAsync(readOnly.Apply, cancellation);

            // Nobody else may read before the policies and privileges are there. Copying the privileges grants CONNECT again.
            await target.RunAsync($"REVOKE CONNECT ON DATABASE {Quote.Name(database.Name)} FROM PUBLIC", cancellation);
            await access.RunAsync([], isFinal: false, cancellation, fresh: database);
            await ServerDefaults.CarryAsync(run, defaults, target, cancellation);
            var load = new SchemaLoad(dump, target) { Pins = pins };
            await load.RunAsync(dump.Tables, cancellation);
            run.Require(load.Found.ConvertAll(one => one.Obstacle));

            // The user's rows can refer to these, as a geometry does to its reference system. Jobs must not run here yet.
            await Unreplicated.ReplaceAsync(source, target, TableCopy.OfExtensionButJobs, cancellation);
        }

        // Unlogged tables may stay empty until the cutover, because only another unlogged table can have a foreign key to one.
        run.Message = $"Copying the rows of database \"{database.Name}\".";
        run.Progress = new CopyProgress();
        var queue = new ConcurrentQueue<TableCopy>(tables);
        await Parallel.ForAsync(
            0, Math.Min(TablesAtOnce, tables.Count),
            new ParallelOptions { MaxDegreeOfParallelism = TablesAtOnce, CancellationToken = cancellation },
            async (_, token) => await CopyTablesAsync(database, snapshot, queue, token));
        _indexes = (database.Slot, dump);
    }

    /// <summary>
    /// Publishes, creates the slot, and leaves the session in a transaction that sees exactly what the slot does not send.
    /// </summary>
    /// <returns>The name of that transaction's snapshot.</returns>
    private async Task<string> BeginAsync(DatabaseRecord database, NpgsqlConnection source, CancellationToken cancellation)
    {
        await Publisher.PublishAsync(source, database.Slot, cancellation);
        await using var sender = new LogicalReplicationConnection(run.Source.ForReplication(database.Name, source.PostgreSqlVersion.Major));
        await sender.Open(cancellation);
        var slot = await sender.CreatePgOutputReplicationSlot(
            database.Slot, slotSnapshotInitMode: LogicalSlotSnapshotInitMode.Export, cancellationToken: cancellation);
        await source.ExecuteAsync($"{BeginSnapshot}; SET TRANSACTION SNAPSHOT {Quote.Literal(slot.SnapshotName!)}", cancellation);
        return (await source.ScalarAsync<string>("SELECT pg_export_snapshot()", cancellation))!;
    }

    private async Task<string> NameBlockerAsync(Task<string> beginning, CancellationToken cancellation)
    {
        while (await Task.WhenAny(beginning, Task.Delay(1_000, CancellationToken.None)) != beginning)
        {
            var asking = run.Source.Server.InSessionAsync(null, source => source.ScalarAsync<string>(Blocker, cancellation), cancellation);
            await ((Task)asking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            run.Message = asking is { IsCompletedSuccessfully: true, Result: { } blocker }
                ? $"Waiting for {blocker} on the source to end."
                : "Waiting for locks on the source's tables, to publish them.";
        }

        return await beginning;
    }

    private async Task CopyTablesAsync(
        DatabaseRecord database, string snapshot, ConcurrentQueue<TableCopy> queue, CancellationToken cancellation)
    {
        await using var source = await run.Source.OpenAsync(database.Name, cancellation);
        await using var target = await run.Target.OpenAsync(database.Name, cancellation);
        await source.ExecuteAsync($"{BeginSnapshot}; SET TRANSACTION SNAPSHOT {Quote.Literal(snapshot)}; SAVEPOINT unlocked", cancellation);
        while (queue.TryDequeue(out var table))
        {
            try
            {
                await target.ExecuteAsync($"BEGIN; TRUNCATE ONLY {table.Name}", cancellation);
                await table.RunAsync(source, target, freeze: true, run.Progress, cancellation);
                await target.ExecuteAsync("COMMIT", cancellation);
                await source.ExecuteAsync("ROLLBACK TO unlocked", cancellation);
            }
            catch (PostgresException e) when (!e.IsTransient)
            {
                run.Require([Obstacle.Of(database.Name, $"table {table.Name}", $"cannot be copied: {e.MessageText}")]);
            }
        }
    }

    private async Task<bool> IsClosedAsync(DatabaseRecord database, CancellationToken cancellation)
    {
        await using var target = await run.Target.OpenBesideAsync(database.Name, cancellation);
        return await target.ScalarAsync<bool>("SELECT NOT datallowconn FROM pg_database WHERE datname = $1", cancellation, database.Name);
    }

    private async Task ReplaceAsync(DatabaseRecord database, Func<int, string?> create, CancellationToken cancellation)
    {
        if (await IsInUseAsync(database, cancellation))
        {
            throw new CliException(
                $"Database \"{database.Name}\" of the target takes writes, and may have commits of its own", "drop it, or cancel.");
        }

        await using var target = await run.Target.OpenBesideAsync(database.Name, cancellation);

        // A drop that was interrupted leaves an invalid database, and altering that ends the session.
        if (await target.ScalarAsync<bool>("SELECT datistemplate FROM pg_database WHERE datname = $1", cancellation, database.Name))
        {
            await target.RunAsync($"ALTER DATABASE {Quote.Name(database.Name)} IS_TEMPLATE false", cancellation);
        }

        await target.RunAsync($"DROP DATABASE IF EXISTS {Quote.Name(database.Name)} WITH (FORCE)", cancellation);
        if (create(target.PostgreSqlVersion.Major) is { } statement)
        {
            await target.RunAsync(statement, cancellation);
        }
    }

    private Task SaveAsync(DatabaseRecord database, Copy copy, CancellationToken cancellation)
    {
        database.Copy = copy;
        return run.SaveAsync(cancellation);
    }
}
