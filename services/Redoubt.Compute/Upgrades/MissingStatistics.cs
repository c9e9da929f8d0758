using System.Globalization;
using Npgsql;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Upgrades;
using Redoubt.Control.Values;
using Redoubt.Postgres.Queries;

namespace Redoubt.Compute.Upgrades;

/// <summary>
/// Analyzes the tables that lack statistics after an upgrade, while the primary serves. pg_upgrade 18 does not carry over extended
/// statistics, nor the counters by which autovacuum would have analyzed a new table.
/// </summary>
internal sealed class MissingStatistics(UpgradeProgress upgrade, AgentLogin login, ILogger logger)
{
    /// <summary>A table of a few pages is left to autovacuum: plans hardly depend on it, and ANALYZE commits a transaction.</summary>
    private const string Tables = """
        SELECT c.oid::regclass::text FROM pg_class c
         WHERE c.oid >= 16384 AND c.oid < $1::oid AND relkind IN ('r', 'm', 'p') AND relpersistence = 'p'
           AND pg_stat_get_last_analyze_time(c.oid) IS NULL AND pg_stat_get_last_autoanalyze_time(c.oid) IS NULL
           AND CASE WHEN reltuples > 0 AND EXISTS (
                        SELECT FROM pg_statistic_ext e WHERE stxrelid = c.oid AND stxstattarget IS DISTINCT FROM 0
                           AND NOT EXISTS (SELECT FROM pg_statistic_ext_data WHERE stxoid = e.oid)) THEN true
                    WHEN EXISTS (
                        SELECT FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated <> 'v'
                           AND attstattarget IS DISTINCT FROM 0
                           AND NOT EXISTS (SELECT FROM pg_statistic WHERE starelid = attrelid AND staattnum = attnum))
                    THEN CASE relkind WHEN 'p' THEN reltuples > 0 ELSE reltuples <> 0 AND pg_relation_size(c.oid) > 10 * 8192 END END
        """;

    /// <summary>Returns the names of the tables that lack statistics, among those with an OID below <paramref name="below"/>.</summary>
    public static Task<List<string>> FindAsync(NpgsqlConnection connection, uint below, CancellationToken cancellation) =>
        connection.RowsAsync(Tables, row => row.GetString(0), cancellation, below.ToString(CultureInfo.InvariantCulture));

    /// <summary>Ends as soon as it is stopped. What is left then is analyzed after the next start.</summary>
    public Task RunAsync(CancellationToken stop) => upgrade is { HasAnalyzed: false, Record: { Unanalyzed.Count: > 0 } record }
        ? Task.Run(() => AnalyzeAsync(record, stop), stop).WaitAsync(stop)
        : Task.CompletedTask;

    private async Task AnalyzeAsync(UpgradeRecord record, CancellationToken stop)
    {
        foreach (uint oid in record.Unanalyzed!)
        {
            try
            {
                List<string> names;
                await using (var connection = await login.OpenAsync(stop))
                {
                    string query = FormattableString.Invariant($"SELECT datname::text FROM pg_database WHERE oid = {oid} AND datallowconn");
                    names = await connection.TextsAsync(query, stop);
                }

                if (names is [var name])
                {
                    await AnalyzeAsync(name, record.NextOid, stop);
                }
            }
            catch (Exception e) when (AgentLogin.IsFailure(e))
            {
                stop.ThrowIfCancellationRequested();
                logger.NotAnalyzed(e.Message);
            }
        }

        upgrade.HasAnalyzed = true;
    }

    private async Task AnalyzeAsync(string database, uint below, CancellationToken stop)
    {
        await using var connection = await login.OpenInAsync(database, stop);
        var tables = await FindAsync(connection, below, stop);
        foreach (string table in tables)
        {
            try
            {
                await using var transaction = await connection.BeginTransactionAsync(stop);
                await connection.TextsAsync($"ANALYZE (SKIP_LOCKED) ONLY {table}", stop);
                await connection.TextsAsync(RollbackCost.Exemption, stop);
                await transaction.CommitAsync(stop);
            }
            catch (Npgsql.PostgresException e) when (connection.State == System.Data.ConnectionState.Open)
            {
                logger.NotAnalyzed(e.MessageText);
            }
        }

        if (tables.Count > 0)
        {
            logger.Analyzed(tables.Count, UserText.Quote(database));
        }
    }
}
