using Npgsql;
using Redoubt.Migration.Fencing;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Logical;

/// <summary>Finds and ends the client sessions of the databases that move. The statements work in any database of that server.</summary>
internal static class Sessions
{
    /// <summary>
    /// All but the import's and the agent's sessions, and the WAL senders of slots. Any other WAL sender can run SQL, and so can a client
    /// that holds a slot. Without pg_read_all_stats the type and the start of another role's session are null. Autovacuum has no role.
    /// </summary>
    private const string Clients = $"""
        pg_stat_activity a JOIN pg_roles r ON r.oid = usesysid
        WHERE datname = ANY($1) AND coalesce(backend_type, 'client backend') IN ('client backend', 'walsender') AND rolname <> 'rdsadmin'
          AND pid NOT IN (SELECT active_pid FROM pg_replication_slots JOIN pg_stat_replication sender ON sender.pid = active_pid)
          AND NOT (rolname = session_user AND application_name ~ '^({Endpoint.ApplicationName}|redoubt agent)( |$)')
          AND NOT (rolname = '{MonitorRole.Name}' AND application_name = 'redoubt agent' AND client_port IS NOT DISTINCT FROM -1)
        """;

    private const string CanEnd = """
        (current_setting('is_superuser') = 'on'
          OR NOT rolsuper AND (pg_has_role(r.oid, 'USAGE') OR pg_has_role('pg_signal_backend', 'USAGE')))
        """;

    private const string Obstacles = $"""
        SELECT format('The source has the prepared transaction %L, which could commit after the cutover; commit it or roll it back', gid)
        FROM pg_prepared_xacts WHERE database = ANY($1)
        UNION ALL SELECT format('Subscription %I writes to database %I of the source; disable it', subname, datname)
        FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE subenabled AND datname = ANY($1)
        UNION ALL SELECT format('User %I may not end the session of role %I (process %s) on the source; end it', session_user, rolname, pid)
        FROM {Clients} AND NOT {CanEnd}
        UNION ALL SELECT format('User %I cannot lock writers out of database %I of the source; make it a member of the owner',
          session_user, datname)
        FROM pg_database WHERE datname = ANY($1) AND NOT pg_has_role(datdba, 'USAGE')
        UNION ALL SELECT format('Role %I would pass the fence by a setting of its own; run ALTER ROLE %1$I%s RESET {LoginFence.Parameter}',
          rolname, ' IN DATABASE ' || quote_ident(datname))
        FROM pg_db_role_setting JOIN pg_roles r ON r.oid = setrole LEFT JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) setting
        WHERE starts_with(setting, '{LoginFence.Parameter}=') AND (setdatabase = 0 OR datname = ANY($1))
          AND pg_has_role(r.oid, session_user, 'USAGE')
        LIMIT 1
        """;

    /// <exception cref="CliException">Something on the source could write after it is locked.</exception>
    public static async Task RequireLockableAsync(NpgsqlConnection source, string[] databases, CancellationToken cancellation)
    {
        if (await source.ScalarAsync<string>(Obstacles, cancellation, [databases]) is { } obstacle)
        {
            throw new CliException($"{obstacle}, and repeat the cutover.");
        }
    }

    /// <summary>
    /// Waits for the logins that are under way. A login holds a lock on its database from before it reads the settings until
    /// pg_stat_activity shows it.
    /// </summary>
    public static async Task AwaitLoginsAsync(NpgsqlConnection server, string[] databases, CancellationToken cancellation)
    {
        const string Logins = """
            SELECT virtualtransaction FROM pg_locks JOIN pg_database d ON (d.tableoid, d.oid) = (classid, objid)
            WHERE datname = ANY($1) AND mode = 'RowExclusiveLock'
            """;
        var logins = await server.TextsAsync(Logins, cancellation, [databases]);
        while (logins.Count > 0)
        {
            await Task.Delay(5, cancellation);
            logins = [.. logins.Intersect(await server.TextsAsync(Logins, cancellation, [databases]))];
        }
    }

    /// <summary>Ends the sessions that have begun by now and that the user may end, and waits until they are gone.</summary>
    public static async Task EndAsync(NpgsqlConnection server, string[] databases, CancellationToken cancellation)
    {
        const string End = $"SELECT pid, pg_terminate_backend(pid) FROM {Clients} AND {CanEnd}";
        const string Left = "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE pid = ANY($1))";
        int[] pids = [.. await server.RowsAsync(End, row => row.GetInt32(0), cancellation, [databases])];
        while (pids.Length > 0 && await server.ScalarAsync<bool>(Left, cancellation, pids))
        {
            await Task.Delay(5, cancellation);
        }
    }

    /// <summary>The role of a client whose transaction has written; null when there is none.</summary>
    public static Task<string?> WriterAsync(NpgsqlConnection server, string[] databases, CancellationToken cancellation) =>
        server.ScalarAsync<string>($"SELECT rolname::text FROM {Clients} AND backend_xid IS NOT NULL LIMIT 1", cancellation, [databases]);
}
