using Npgsql;
using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Logical;

/// <summary>The clients of the databases that move. The statements work in any database of that server.</summary>
internal static class Sessions
{
    /// <summary>
    /// All but the import's and the agent's sessions, and the WAL senders of slots. Without pg_read_all_stats the type and the start of
    /// another role's session are null. Autovacuum has no role.
    /// </summary>
    private const string Clients = $"""
        pg_stat_activity a JOIN pg_roles r ON r.oid = usesysid
        WHERE datname = ANY($1) AND coalesce(backend_type, 'client backend') = 'client backend' AND rolname <> 'rdsadmin'
          AND pid NOT IN (SELECT active_pid FROM pg_replication_slots WHERE active_pid IS NOT NULL)
          AND NOT (rolname = session_user AND application_name ~ '^({Endpoint.ApplicationName}|redoubt agent)( |$)')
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
        LIMIT 1
        """;

    /// <exception cref="MigrationException">Something on the source could write after it is locked.</exception>
    public static async Task RequireLockableAsync(NpgsqlConnection source, string[] databases, CancellationToken cancellation)
    {
        if (await source.ScalarAsync<string>(Obstacles, cancellation, [databases]) is { } obstacle)
        {
            throw new MigrationException($"{obstacle}, and repeat the cutover.");
        }
    }

    /// <summary>
    /// Ends the sessions that began before a time of that server and that the user may end, and waits until they are gone.
    /// </summary>
    /// <returns>Whether one was of a role that can connect again.</returns>
    public static async Task<bool> EndAsync(NpgsqlConnection server, string[] databases, string before, CancellationToken cancellation)
    {
        const string End = $"""
            SELECT pid, has_database_privilege(r.oid, datid, 'CONNECT'), pg_terminate_backend(pid)
            FROM {Clients} AND {CanEnd} AND coalesce(backend_start <= $2::timestamptz, true)
            """;
        const string Left = "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE pid = ANY($1))";
        var ended = await server.RowsAsync(End, row => (Pid: row.GetInt32(0), Can: row.GetBoolean(1)), cancellation, databases, before);
        int[] pids = [.. ended.Select(session => session.Pid)];
        while (pids.Length > 0 && await server.ScalarAsync<bool>(Left, cancellation, pids))
        {
            await Task.Delay(5, cancellation);
        }

        return ended.Exists(session => session.Can);
    }

    public static async Task<string> NowAsync(NpgsqlConnection server, CancellationToken cancellation) =>
        (await server.ScalarAsync<string>("SELECT clock_timestamp()::text", cancellation))!;

    /// <summary>The role of a client whose transaction has written; null when there is none.</summary>
    public static Task<string?> WriterAsync(NpgsqlConnection server, string[] databases, CancellationToken cancellation) =>
        server.ScalarAsync<string>($"SELECT rolname::text FROM {Clients} AND backend_xid IS NOT NULL LIMIT 1", cancellation, [databases]);
}
