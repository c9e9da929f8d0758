using Npgsql;
using Redoubt.Postgres.Queries;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Makes unlogged indexes again whose first page nobody has: an access method of an extension may write the init fork past the log (bloom does), and after a crash the
/// index is an empty file that every statement on its table fails at. Its table is empty too, so this takes milliseconds.
/// </summary>
/// <param name="empty">Relations whose init fork has no page in storage: unlogged tables, and these indexes.</param>
/// <param name="login">The way into databases.</param>
/// <param name="logger">Told of what was done.</param>
internal sealed class UnloggedIndexes(IReadOnlyCollection<RelFileLocator> empty, AgentLogin login, ILogger logger)
{
    /// <summary>Looks into each database that has such relations. What fails is logged, and tried again by the next life.</summary>
    public async Task RemakeAsync(CancellationToken cancellationToken)
    {
        foreach (var inDatabase in empty.GroupBy(r => r.DbOid))
        {
            try
            {
                string? database;
                await using (var first = await login.OpenAsync(cancellationToken).ConfigureAwait(false))
                {
                    database = (await first.TextsAsync($"SELECT datname::text FROM pg_database WHERE oid = {inDatabase.Key} AND datallowconn", cancellationToken).ConfigureAwait(false)).FirstOrDefault();
                }

                if (database is null)
                {
                    continue;
                }

                await using var connection = await login.OpenInAsync(database, cancellationToken).ConfigureAwait(false);
                string files = string.Join(',', inDatabase.Select(r => r.RelNumber));
                foreach (string index in await connection.TextsAsync(
                    $"SELECT oid::regclass::text FROM pg_class WHERE relkind = 'i' AND relpersistence = 'u' AND relfilenode = ANY ('{{{files}}}') AND pg_relation_size(oid) = 0",
                    cancellationToken).ConfigureAwait(false))
                {
                    await connection.TextsAsync($"REINDEX INDEX {index}", cancellationToken).ConfigureAwait(false);
                    logger.IndexRemade(index, database);
                }
            }
            catch (Exception e) when (e is NpgsqlException or LockedOutException or IOException or TimeoutException)
            {
                logger.IndexNotRemade(e.Message);
            }
        }
    }
}
