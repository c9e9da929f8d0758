using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Status;
using Redoubt.Streaming.Tables;
using Redoubt.Wal;

namespace Redoubt.Streaming.Setup;

/// <summary>
/// Creates and drops a stream's publication and slot on the primary. Every step is idempotent. The publication publishes nothing. It lists
/// the tables so that PostgreSQL refuses to make them unlogged, which the WAL would not show.
/// </summary>
internal sealed class PrimarySetup(StreamOptions options, PrimaryServer primary, StreamStatus status, ILogger logger)
{
    /// <summary>The publication's comment. It is written after the first position is committed, and before the first event.</summary>
    private const string Begun = "Managed by a Redoubt change stream, which has begun. Do not alter or drop it.";

    /// <summary>Longer than <c>deadlock_timeout</c>'s default, after which autovacuum gives way.</summary>
    private const string LockTimeout = "SET LOCAL lock_timeout = '2s'";

    private readonly StreamDefinition _stream = options.Definition;
    private readonly string _name = options.Definition.Slot;
    private readonly TransactionWait _transactions = new(options, primary, status);

    /// <summary>For a destination without a state: checks the tables, and creates an empty publication and the slot.</summary>
    /// <returns>The first position, and the tables to admit once that is committed.</returns>
    public async Task<(StreamPosition, IReadOnlyList<WantedTable>)> BeginAsync(
        string volume, Func<string[], Task<StreamException?>> obstacleOfTopics, CancellationToken cancellation)
    {
        TableSelection selection;
        await using (var connection = await primary.OpenAsync(cancellation))
        {
            string comment = $"SELECT obj_description(oid, 'pg_publication') FROM pg_publication WHERE pubname = '{_name}'";
            if (await connection.ValueAsync(comment, cancellation) is not null)
            {
                throw new StreamException(
                    StreamReasons.PositionLost,
                    $"The stream has begun, but its position is no longer in the destination; restore that, or {Failures.BeginAgain}.");
            }

            selection = new TableSelection(_stream, await Catalog.TablesAsync(connection, _stream, cancellation));
            status.Selected(selection);
            string[] topics = WantedTable.TopicsOwnedBy(selection.NewIn(StreamState.Empty));
            if ((selection.Refusal ?? await obstacleOfTopics(topics)) is { } problem)
            {
                throw problem;
            }

            await RequireSettingsAsync(connection, cancellation);
        }

        status.Enter(StreamStates.Starting, "The stream creates its publication and its slot.");
        status.Succeed();

        // Creating the slot waits for these too, but silently, and in a session that blocks DROP DATABASE.
        await _transactions.WaitAsync(inAllDatabases: true, cancellation);
        await using var session = await primary.OpenAsync(cancellation);
        var (publication, lsn) = await CreateAsync(session, cancellation);
        var position = new StreamPosition { Stream = _stream.Id, Volume = volume, Publication = publication, Lsn = lsn };
        var tables = selection.NewIn(StreamState.Empty);
        return (position.WithOptionsOf(_stream) with { Scope = tables.Count == 0 ? _stream.Tables : null }, tables);
    }

    /// <summary>Admits the tables in the primary's catalog. It serves a stream that has no tables and whose decoder cannot go on.</summary>
    public async Task<Admission> AdmitAllAsync(StreamState state, CancellationToken cancellation)
    {
        TableSelection selection;
        await using (var connection = await primary.OpenAsync(cancellation))
        {
            selection = new TableSelection(_stream, await Catalog.TablesAsync(connection, _stream, cancellation), state);
        }

        status.Selected(selection);
        return await AdmitAsync(selection.NewIn(state), cancellation);
    }

    /// <summary>Adds tables to the publication, and waits for the transactions that may have changed them before that.</summary>
    /// <param name="tables">Whole topics, or new partitions.</param>
    /// <param name="skipsLocked">A topic with a locked table is left for later, and does not keep the others waiting.</param>
    public async Task<Admission> AdmitAsync(IReadOnlyList<WantedTable> tables, CancellationToken cancellation, bool skipsLocked = false)
    {
        var members = new Dictionary<uint, CatalogTable?>();
        var left = tables.ToList();
        do
        {
            await using (var connection = await primary.OpenAsync(cancellation))
            {
                await LiftRestrictionsAsync(connection, cancellation);
                foreach (var table in left.Select(wanted => wanted.Table))
                {
                    await UnlessLockedAsync(
                        table, "publish", async () => members[table.Oid] = await PublishAsync(connection, table, cancellation));
                }
            }

            left.RemoveAll(wanted => members.ContainsKey(wanted.Table.Oid));
            await Task.Delay(left.Count > 0 ? options.PollInterval : TimeSpan.Zero, cancellation);
        }
        while (left.Count > 0 && !skipsLocked);

        List<WantedTable> admitted =
        [
            .. tables.Where(wanted => !left.Exists(locked => locked.Topic == wanted.Topic) && members[wanted.Table.Oid] is not null)
                .Select(wanted => wanted with { Table = members[wanted.Table.Oid]! }),
        ];
        if (left.Count > 0 && admitted.Count == 0)
        {
            return new Admission(admitted, default);
        }

        Dictionary<uint, TableLayout> layouts;
        await using (var connection = await primary.OpenAsync(cancellation))
        {
            layouts = await Layouts.ReadAsync(connection, _stream, cancellation);
        }

        await _transactions.WaitAsync(inAllDatabases: false, cancellation);

        // Those transactions may have committed asynchronously. The comment's commit flushes them.
        await using var session = await primary.OpenAsync(cancellation);
        var from = await session.LsnAsync("pg_current_wal_insert_lsn()", cancellation);
        await RequirePublicationAsync(session, cancellation);
        await session.QueryAsync($"COMMENT ON PUBLICATION {_name} IS '{Begun}'", cancellation);
        return new Admission(admitted, from) { Layouts = layouts };
    }

    /// <summary>Removes tables from the publication. A locked table is left for the next call.</summary>
    public async Task UnpublishAsync(IReadOnlyList<CatalogTable> tables, CancellationToken cancellation)
    {
        await using var connection = await primary.OpenAsync(cancellation);
        await LiftRestrictionsAsync(connection, cancellation);
        foreach (var table in tables)
        {
            await UnlessLockedAsync(table, "unpublish", () => DropTableAsync(table));
        }

        async Task DropTableAsync(CatalogTable table)
        {
            await using var transaction = await connection.BeginTransactionAsync(cancellation);
            await connection.QueryAsync(LockTimeout, cancellation);
            if (await FindAsync(connection, table.Oid, cancellation) is not { Membership: not 0 } member)
            {
                return;
            }

            string drop = $"ALTER PUBLICATION {_name} DROP TABLE ONLY ";
            await connection.QueryAsync(
                member.HasInvalidName ? $"DO $$BEGIN EXECUTE '{drop}' || {member.Oid}::oid::regclass; END$$" : drop + member.Name.Quoted,
                cancellation);

            // Before the statement locked the table, its name could have passed to another table. The transaction is then rolled back.
            if (await FindAsync(connection, table.Oid, cancellation) is { Membership: 0 })
            {
                await transaction.CommitAsync(cancellation);
                logger.TableUnpublished(UserText.Quote(member.Name.ToString()));
            }
        }
    }

    /// <summary>Drops the slot and the publication, as far as they exist.</summary>
    public async Task DropAsync(CancellationToken cancellation)
    {
        // The stream's database may be dropped or renamed. Any database shows the slot, and with it the current name.
        foreach (string database in new[] { _stream.Database, "postgres", "template1" })
        {
            string? home;
            try
            {
                await using var connection = await primary.OpenAsync(cancellation, database);
                home = await connection.ValueAsync(
                    $"SELECT database::text FROM pg_replication_slots WHERE slot_name = '{_name}' AND database <> current_database()",
                    cancellation);
            }
            catch (StreamException e) when (e.Reason == StreamReasons.DatabaseMissing)
            {
                continue;
            }

            await using var session = await primary.OpenAsync(cancellation, home ?? database);
            await session.QueryAsync($"DROP PUBLICATION IF EXISTS {_name}", cancellation);
            await DropSlotAsync(session, cancellation);
            return;
        }

        throw new StreamException(
            StreamReasons.DatabaseMissing, "The stream needs a database to drop its slot from; create the database 'postgres'.");
    }

    private static Task<string?> SlotAsync(NpgsqlConnection connection, string name, string column, CancellationToken cancellation) =>
        connection.ValueAsync($"SELECT ({column})::text FROM pg_replication_slots WHERE slot_name = '{name}'", cancellation);

    private async Task RequireSettingsAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        if (await connection.ValueAsync("SELECT current_setting('wal_level') = 'logical' AND NOT pg_is_in_recovery()", cancellation) != "t")
        {
            throw new StreamException(
                StreamReasons.DatabaseUnavailable, "The stream waits for a primary that runs with wal_level = logical.");
        }

        string free =
            $"SELECT count(*) < current_setting('max_replication_slots')::int FROM pg_replication_slots WHERE slot_name <> '{_name}'";
        if (await connection.ValueAsync(free, cancellation) != "t")
        {
            throw new StreamException(
                StreamReasons.NoFreeSlot, "All replication slots of the primary are in use; drop one, or raise max_replication_slots.");
        }
    }

    private async Task<(string Publication, Lsn Lsn)> CreateAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        if (await connection.ValueAsync($"SELECT 1 FROM pg_publication WHERE pubname = '{_name}'", cancellation) is null)
        {
            await connection.QueryAsync($"CREATE PUBLICATION {_name} WITH (publish = '')", cancellation);
        }

        string publication = await RequirePublicationAsync(connection, cancellation);
        if (await SlotAsync(connection, _name, "confirmed_flush_lsn IS NULL OR invalidation_reason IS NOT NULL", cancellation) != "false")
        {
            await DropSlotAsync(connection, cancellation);
            status.Enter(StreamStates.Starting, "The stream creates its slot, which waits for the transactions that are open now.");
            await connection.QueryAsync($"SELECT 1 FROM pg_create_logical_replication_slot('{_name}', 'pgoutput')", cancellation);
        }

        return (publication, Lsn.Parse(await SlotAsync(connection, _name, "confirmed_flush_lsn", cancellation)));
    }

    private async Task LiftRestrictionsAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        if (await Catalog.RestrictsAsync(connection, _stream, cancellation))
        {
            await connection.QueryAsync($"ALTER PUBLICATION {_name} SET (publish = '')", cancellation);
        }
    }

    private async Task UnlessLockedAsync(CatalogTable table, string verb, Func<Task> change)
    {
        try
        {
            await change();
        }
        catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.DeadlockDetected)
        {
            status.WaitFor($"The stream waits for a lock on table {UserText.Quote(table.Name.ToString())} to {verb} it.");
        }
    }

    private async Task<string> RequirePublicationAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        await Catalog.PublicationAsync(connection, _stream, cancellation) ?? throw Catalog.PublicationChanged(_stream);

    /// <summary>An earlier process of this stream may have left a session that still creates or advances the slot.</summary>
    private async Task DropSlotAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        await SlotAsync(connection, _name, "pg_terminate_backend(active_pid, 5000)", cancellation);
        await SlotAsync(connection, _name, "pg_drop_replication_slot(slot_name)", cancellation);
    }

    /// <summary>One transaction for each table, so that the stream never holds a lock while it waits for another.</summary>
    /// <returns>Null when the table is no longer what it was.</returns>
    private async Task<CatalogTable?> PublishAsync(NpgsqlConnection connection, CatalogTable table, CancellationToken cancellation)
    {
        if (table.Kind == 'p')
        {
            // A partitioned table has no rows of its own.
            return table;
        }

        await using var transaction = await connection.BeginTransactionAsync(cancellation);
        await connection.QueryAsync(LockTimeout, cancellation);
        var name = table.RenamedTo ?? table.Name;
        var now = await FindAsync(connection, table.Oid, cancellation);
        if (now is { Membership: 0, IsUnlogged: false } && now.Name == name)
        {
            await RequirePublicationAsync(connection, cancellation);
            await connection.QueryAsync($"ALTER PUBLICATION {_name} ADD TABLE ONLY {name.Quoted}", cancellation);

            // Read the table again, because only the lock of that statement keeps it from being renamed.
            now = await FindAsync(connection, table.Oid, cancellation);
        }

        if (now is not { Membership: not 0 } || now.Name != name)
        {
            return null;
        }

        await transaction.CommitAsync(cancellation);
        return now with { Name = table.Name, RenamedTo = table.RenamedTo };
    }

    private async Task<CatalogTable?> FindAsync(NpgsqlConnection connection, uint oid, CancellationToken cancellation) =>
        (await Catalog.TablesAsync(connection, _stream, cancellation, oid)).FirstOrDefault();
}
