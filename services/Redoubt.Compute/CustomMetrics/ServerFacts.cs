using Redoubt.Compute.Postgres;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Compute.CustomMetrics;

/// <summary>What decides where a custom query runs.</summary>
/// <param name="Version"><c>server_version_num</c>.</param>
/// <param name="IsPrimary">False on a replica and in a standby cluster.</param>
/// <param name="Databases">Those that a pattern can match: no templates, and none that refuse <see cref="MonitorRole"/>.</param>
internal sealed record ServerFacts(int Version, bool IsPrimary, IReadOnlyList<string> Databases)
{
    private const string Query = $"""
        SELECT current_setting('server_version_num')::int, NOT pg_is_in_recovery(), to_regrole('{MonitorRole.Name}') IS NOT NULL
        """;

    // A limit of -2 marks a database whose DROP was interrupted.
    private const string Reachable = $"""
        SELECT datname::text FROM pg_database
         WHERE datallowconn AND NOT datistemplate AND datconnlimit <> -2 AND has_database_privilege('{MonitorRole.Name}', oid, 'CONNECT')
         ORDER BY 1
        """;

    /// <summary>Creates the role if it is missing. It never changes one that exists, whose password somebody else may have.</summary>
    /// <exception cref="QueryException">The role is missing, and this server cannot create it.</exception>
    public static async Task<ServerFacts> ReadAsync(AgentLogin login, CancellationToken cancellation)
    {
        await using var session = await login.OpenAsync(cancellation).ConfigureAwait(false);
        var rows = await session.RowsAsync(Query, row => (row.GetInt32(0), row.GetBoolean(1), row.GetBoolean(2)), cancellation)
            .ConfigureAwait(false);
        var (version, isPrimary, hasRole) = rows[0];
        if (!hasRole)
        {
            const string Create = $"CREATE ROLE {MonitorRole.Name} LOGIN IN ROLE pg_monitor";
            if (!isPrimary)
            {
                throw new QueryException($"the role {MonitorRole.Name} is missing; for a standby cluster, run {Create} in its source");
            }

            await session.ExecuteAsync(Create, cancellation).ConfigureAwait(false);
        }

        return new ServerFacts(version, isPrimary, await session.TextsAsync(Reachable, cancellation).ConfigureAwait(false));
    }
}
