using System.Diagnostics;
using System.Globalization;
using System.Text;
using Npgsql;
using Prometheus;
using Redoubt.Postgres.Queries;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// What PostgreSQL knows of itself, as Prometheus metrics under the names of postgres_exporter, so that dashboards made for that fit. Asked for when somebody
/// looks, as a role that may do nothing but monitor.
/// </summary>
public sealed class PostgresMetrics
{
    /// <summary>A look within this time after another gets the same figures.</summary>
    private static readonly TimeSpan Freshness = TimeSpan.FromSeconds(2);

    /// <summary>A server that does not answer is not waited for any longer: the other metrics are wanted all the same.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    /// <summary>Statements and tables cost more: every database has its own tables, so each is a connection.</summary>
    private static readonly TimeSpan DetailFreshness = TimeSpan.FromSeconds(10);

    private const int MostStatements = 20;
    private const int MostTables = 10;
    private const int MostDatabases = 10;

    private static readonly (string Name, string Help)[] DatabaseCounters =
    [
        ("xact_commit", "Transactions committed"),
        ("xact_rollback", "Transactions rolled back"),
        ("blks_read", "Pages read from relation files"),
        ("blks_hit", "Pages found in shared buffers"),
        ("tup_returned", "Rows scanned"),
        ("tup_fetched", "Rows fetched by index scans"),
        ("tup_inserted", "Rows inserted"),
        ("tup_updated", "Rows updated"),
        ("tup_deleted", "Rows deleted"),
        ("conflicts", "Queries cancelled by conflicts with recovery"),
        ("temp_files", "Temporary files created"),
        ("temp_bytes", "Bytes written to temporary files"),
        ("deadlocks", "Deadlocks"),
        ("sessions", "Sessions established"),
    ];

    private static readonly string Questions = $"""
        SET SESSION AUTHORIZATION pg_monitor;
        SELECT d.datname::text, age(d.datfrozenxid)::float8, mxid_age(d.datminmxid)::float8,
               {string.Join(", ", DatabaseCounters.Select(c => $"COALESCE(s.{c.Name}, 0)::float8"))}
          FROM pg_database d LEFT JOIN pg_stat_database s ON s.datid = d.oid WHERE d.datallowconn;
        SELECT COALESCE(datname::text, ''), COALESCE(state, ''), count(*)::float8, COALESCE(max(extract(epoch FROM clock_timestamp() - xact_start)), 0)::float8
          FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid() GROUP BY 1, 2;
        SELECT COALESCE(d.datname::text, ''), l.mode, count(*)::float8, count(*) FILTER (WHERE NOT l.granted)::float8
          FROM pg_locks l LEFT JOIN pg_database d ON d.oid = l.database WHERE l.pid IS DISTINCT FROM pg_backend_pid() GROUP BY 1, 2;
        SELECT current_setting('max_connections')::float8, extract(epoch FROM pg_postmaster_start_time())::float8,
               (SELECT count(*)::float8 FROM pg_stat_activity
                 WHERE backend_type = 'client backend' AND state = 'active' AND application_name <> '{AgentLogin.ApplicationName}'),
               concat_ws(' ', CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_insert_lsn() END,
                         (SELECT sum(tup_inserted + tup_updated + tup_deleted) FROM pg_stat_database))
        """;

    private const string Sizes = "SELECT datname::text, COALESCE(pg_database_size(oid), 0)::float8 FROM pg_database WHERE datallowconn";

    /// <summary>
    /// Schema of the extension, where only superusers can put anything in its place: PostgreSQL lets whoever began as a superuser become one again, so no
    /// function of somebody else may run here.
    /// </summary>
    internal const string StatementsSchema = """
        SELECT quote_ident(n.nspname)
          FROM pg_extension e JOIN pg_namespace n ON n.oid = e.extnamespace JOIN pg_database d ON d.datname = current_database()
          JOIN pg_roles o ON o.oid = CASE n.nspowner WHEN 'pg_database_owner'::regrole THEN d.datdba ELSE n.nspowner END
         WHERE e.extname = 'pg_stat_statements' AND o.rolsuper
        """;

    /// <summary>Without the statements' texts: they can hold what somebody wrote into them, such as the password of an ALTER ROLE.</summary>
    private static readonly CompositeFormat Statements = CompositeFormat.Parse($$"""
        SELECT pg_get_userbyid(s.userid)::text, d.datname::text, s.queryid::text,
               sum(s.calls)::float8, sum(s.total_exec_time)::float8 / 1000, sum(s.rows)::float8
          FROM {0}.pg_stat_statements(false) s JOIN pg_database d ON d.oid = s.dbid
         WHERE s.queryid IS NOT NULL GROUP BY 1, 2, 3 ORDER BY 5 DESC LIMIT {{MostStatements}}
        """);

    private static readonly string ChangedDatabases = $"""
        SELECT d.datname::text FROM pg_database d JOIN pg_stat_database s ON s.datid = d.oid
         WHERE d.datallowconn AND NOT d.datistemplate AND s.tup_inserted + s.tup_updated + s.tup_deleted > 0
         ORDER BY s.tup_inserted + s.tup_updated + s.tup_deleted DESC LIMIT {MostDatabases}
        """;

    /// <summary>What is counted of live rows begins at zero when statistics were lost with a disk; what the last VACUUM or ANALYZE found stays.</summary>
    private static readonly string Tables = $"""
        SET SESSION AUTHORIZATION pg_monitor;
        SELECT current_database()::text, n.nspname::text, c.relname::text,
               pg_stat_get_dead_tuples(c.oid)::float8, GREATEST(pg_stat_get_live_tuples(c.oid), c.reltuples)::float8
          FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
         WHERE c.relkind IN ('r', 'm') AND c.relpersistence <> 't' AND n.nspname NOT IN ('pg_catalog', 'information_schema')
           AND pg_stat_get_dead_tuples(c.oid) > 0
         ORDER BY 4 DESC LIMIT {MostTables}
        """;

    private readonly Gauge _up;
    private readonly Gauge _maxConnections;
    private readonly Gauge _started;
    private readonly Gauge _active;
    private readonly Family _size;
    private readonly Family _xidAge;
    private readonly Family _multixactAge;
    private readonly Family[] _databases;
    private readonly Family _sessions;
    private readonly Family _longest;
    private readonly Family _locks;
    private readonly Family _waiting;
    private readonly Family[] _statements;
    private readonly Family[] _tables;
    private readonly SemaphoreSlim _oneAtATime = new(1);
    private readonly CostlyQuestion _sizesQuestion = new(TimeProvider.System);
    private readonly CostlyQuestion _tablesQuestion = new(TimeProvider.System);
    private string _activity = "";
    private long _lookedAt;
    private long _lookedCloselyAt;

    public PostgresMetrics(IMetricFactory factory)
    {
        _up = factory.CreateGauge("pg_up", "1 if PostgreSQL answered the last metrics query.");
        _maxConnections = factory.CreateGauge("pg_settings_max_connections", "Value of max_connections.");
        _started = factory.CreateGauge("pg_postmaster_start_time_seconds", "Start time of PostgreSQL (Unix time).");
        _active = factory.CreateGauge("redoubt_active_sessions", "Client sessions that are running a statement. For autoscalers.");
        _size = new Family(factory, "pg_database_size_bytes", "Size of the database.", "datname");
        _xidAge = new Family(factory, "pg_database_xid_age", "Age of the oldest unfrozen transaction ID. PostgreSQL stops accepting writes near 2^31.", "datname");
        _multixactAge = new Family(factory, "pg_database_multixact_age", "Age of the oldest unfrozen multixact ID.", "datname");
        _databases = [.. DatabaseCounters.Select(c => new Family(factory, "pg_stat_database_" + c.Name, c.Help + " since the statistics were reset.", "datname"))];
        _sessions = new Family(factory, "pg_stat_activity_count", "Client sessions.", "datname", "state");
        _longest = new Family(factory, "pg_stat_activity_max_tx_duration", "Age of the oldest open transaction, in seconds.", "datname", "state");
        _locks = new Family(factory, "pg_locks_count", "Locks held or awaited.", "datname", "mode");
        _waiting = new Family(factory, "pg_locks_waiting", "Locks awaited.", "datname", "mode");
        _statements =
        [
            .. new[]
            {
                ("calls", "Executions of the statement. Only the 20 statements with the highest total time are exported."),
                ("seconds", "Total execution time of the statement."),
                ("rows", "Rows that the statement returned or changed."),
            }.Select(m => new Family(factory, $"pg_stat_statements_{m.Item1}_total", m.Item2, "user", "datname", "queryid")),
        ];
        _tables =
        [
            new Family(factory, "pg_stat_user_tables_n_dead_tup", "Estimated dead rows. Only the 10 tables with the most are exported.", "datname", "schemaname", "relname"),
            new Family(factory, "pg_stat_user_tables_n_live_tup", "Estimated live rows of the 10 tables with the most dead rows.", "datname", "schemaname", "relname"),
        ];
    }

    /// <summary>Asks PostgreSQL, unless that was done a moment ago.</summary>
    /// <param name="login">The way in; null: PostgreSQL takes no connections now.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task CollectAsync(AgentLogin? login, CancellationToken cancellationToken)
    {
        using var turn = await _oneAtATime.EnterAsync(cancellationToken).ConfigureAwait(false);
        if (login is not null && _lookedAt != 0 && Stopwatch.GetElapsedTime(_lookedAt) < Freshness)
        {
            return;
        }

        using var limited = cancellationToken.WithTimeout(Patience);
        bool isUp = false;
        try
        {
            if (login is not null)
            {
                await using var connection = await login.OpenAsync(limited.Token).ConfigureAwait(false);
                await ReadAsync(connection, limited.Token).ConfigureAwait(false);
                isUp = true;
                await _sizesQuestion.AskIfDueAsync(_activity, () => ReadSizesAsync(connection, limited.Token)).ConfigureAwait(false);
                if (_lookedCloselyAt == 0 || Stopwatch.GetElapsedTime(_lookedCloselyAt) >= DetailFreshness)
                {
                    await ReadStatementsAsync(connection, limited.Token).ConfigureAwait(false);
                    await _tablesQuestion.AskIfDueAsync(_activity, () => ReadTablesAsync(login, connection, limited.Token))
                        .ConfigureAwait(false);
                    _lookedCloselyAt = Stopwatch.GetTimestamp();
                }
            }
        }
        catch (Exception e) when (e is NpgsqlException or LockedOutException or IOException or TimeoutException or OperationCanceledException or System.Net.Sockets.SocketException)
        {
            // It says so itself: pg_up is 0.
        }

        if (login is null)
        {
            Show([_sessions, _longest, _locks, _waiting], []); // they have ended with PostgreSQL, and must fire no alert
            _active.Set(0);
            _sizesQuestion.Reset();
            _tablesQuestion.Reset();
        }

        _up.Set(isUp ? 1 : 0);
        _lookedAt = login is null ? 0 : Stopwatch.GetTimestamp();
    }

    private async Task ReadAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(Questions, connection);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken).ConfigureAwait(false);
        foreach (var (families, labels) in new (Family[], int)[] { ([_xidAge, _multixactAge, .. _databases], 1), ([_sessions, _longest], 2), ([_locks, _waiting], 2) })
        {
            Show(families, await RowsAsync(reader, labels, cancellationToken).ConfigureAwait(false));
            await reader.NextResultAsync(cancellationToken).ConfigureAwait(false);
        }

        if (await reader.ReadAsync(cancellationToken).ConfigureAwait(false))
        {
            _maxConnections.Set(reader.GetDouble(0));
            _started.Set(reader.GetDouble(1));
            _active.Set(reader.GetDouble(2));
            _activity = reader.GetString(3);
        }
    }

    private async Task ReadSizesAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        Show([_size], await AskAsync(connection, Sizes, labels: 1, cancellationToken).ConfigureAwait(false));

    /// <summary>The extension sees the statements of all databases from whichever it is in.</summary>
    private async Task ReadStatementsAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        List<(string[], double[])> rows = [];
        try
        {
            await using var where = new NpgsqlCommand(StatementsSchema, connection);
            if (await where.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false) is string schema)
            {
                rows = await AskAsync(connection, string.Format(CultureInfo.InvariantCulture, Statements, schema), labels: 3, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (Npgsql.PostgresException)
        {
            // It is not loaded, or older than PostgreSQL 13's.
        }

        Show(_statements, rows);
    }

    private async Task ReadTablesAsync(AgentLogin login, NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var databases = await connection.TextsAsync(ChangedDatabases, cancellationToken).ConfigureAwait(false);
        var rows = new List<(string[] Labels, double[] Values)>();
        foreach (string database in databases)
        {
            try
            {
                await using var inside = await login.OpenInAsync(database, cancellationToken).ConfigureAwait(false);
                rows.AddRange(await AskAsync(inside, Tables, labels: 3, cancellationToken).ConfigureAwait(false));
            }
            catch (Npgsql.PostgresException)
            {
                // Dropped or renamed meanwhile; the others are told.
            }
        }

        Show(_tables, rows.OrderByDescending(r => r.Values[0]).Take(MostTables));
    }

    private static async Task<List<(string[] Labels, double[] Values)>> AskAsync(NpgsqlConnection connection, string sql, int labels, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken).ConfigureAwait(false);
        return await RowsAsync(reader, labels, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Rows whose first columns are labels and whose others are values.</summary>
    private static async Task<List<(string[] Labels, double[] Values)>> RowsAsync(NpgsqlDataReader reader, int labels, CancellationToken cancellationToken)
    {
        var rows = new List<(string[], double[])>();
        while (await reader.ReadAsync(cancellationToken).ConfigureAwait(false))
        {
            rows.Add(([.. Enumerable.Range(0, labels).Select(reader.GetString)], [.. Enumerable.Range(labels, reader.FieldCount - labels).Select(reader.GetDouble)]));
        }

        return rows;
    }

    private static void Show(Family[] families, IEnumerable<(string[] Labels, double[] Values)> rows)
    {
        foreach (var (labels, values) in rows)
        {
            for (int i = 0; i < families.Length; i++)
            {
                families[i].Set(labels, values[i]);
            }
        }

        foreach (var family in families)
        {
            family.ForgetOthers();
        }
    }

    /// <summary>A metric with labels, of which those vanish that PostgreSQL names no more. A gauge, also where it counts: statistics are reset with the disk.</summary>
    private sealed class Family(IMetricFactory factory, string name, string help, params string[] labels)
    {
        private readonly Gauge _gauge = factory.CreateGauge(name, help, labels);
        private readonly HashSet<string> _seen = [];

        public void Set(string[] values, double value)
        {
            _gauge.WithLabels(values).Set(value);
            _seen.Add(string.Join('\0', values));
        }

        public void ForgetOthers()
        {
            foreach (string[] values in _gauge.GetAllLabelValues().Where(v => !_seen.Contains(string.Join('\0', v))).ToList())
            {
                _gauge.RemoveLabelled(values);
            }

            _seen.Clear();
        }
    }
}
