using Redoubt.Compute.Gateways;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Values;
using Redoubt.Postgres.Queries;

namespace Redoubt.Compute.Sleep;

/// <summary>Finds the jobs that PostgreSQL would miss in a sleep. A scheduler need not make up for a missed run.</summary>
internal static class ScheduledJobs
{
    // An extension's worker that stays in a database, as TimescaleDB's scheduler does, may act at any time. pg_partman's stays in none.
    private const string Schedulers = """
        SELECT backend_type FROM pg_stat_activity
         WHERE datid IS NOT NULL AND backend_type NOT IN ('client backend', 'walsender', 'autovacuum worker', 'pg_cron launcher')
        UNION ALL SELECT 'pg_partman_bgw' WHERE current_setting('pg_partman_bgw.dbname', true) <> '' ORDER BY 1 LIMIT 1;
        SELECT datname FROM pg_database
         WHERE datname = current_setting('cron.database_name', true) AND datallowconn AND datconnlimit <> -2
           AND current_setting('cron.launch_active_jobs', true) IS DISTINCT FROM 'off'
        """;

    // The agent is a superuser, so it must not read a view that the database's owner has given that name.
    private const string HasCronTable = """
        SELECT EXISTS (SELECT FROM pg_class c JOIN pg_roles r ON r.oid = c.relowner
                        WHERE c.oid = to_regclass('cron.job') AND c.relkind = 'r' AND r.rolsuper)
        """;

    /// <summary>Why PostgreSQL must stay awake; null without jobs.</summary>
    public static async Task<string?> FindAsync(KeptSession session, AgentLogin login, CancellationToken cancellation)
    {
        var results = await session.QueryAsync(Schedulers, cancellation).ConfigureAwait(false);
        if (results[0] is [[var worker]])
        {
            return $"background worker {UserText.Quote(worker ?? "")} may have jobs";
        }

        if (results[1] is not [[{ } cronDatabase]])
        {
            return null;
        }

        await using var connection = await login.OpenInAsync(cronDatabase, cancellation).ConfigureAwait(false);
        bool hasJob = await connection.ScalarAsync<bool>(HasCronTable, cancellation).ConfigureAwait(false)
            && await connection.ScalarAsync<bool>("SELECT EXISTS (SELECT FROM cron.job WHERE active)", cancellation)
                .ConfigureAwait(false);
        return hasJob ? "pg_cron has an active job" : null;
    }
}
