using System.Diagnostics;
using System.Globalization;
using Redoubt.Compute.Postgres;
using Redoubt.Load.Samples;
using Redoubt.Load.Statements;
using Redoubt.Processes;

namespace Redoubt.Compute.Sampling;

/// <summary>Reads the counters of one run of PostgreSQL. A <see cref="Reading"/> never spans two sessions, so none spans a crash.</summary>
internal sealed class CounterReader(int postmaster)
{
    private const int MostStatements = 64, RetryStatementsMs = 60_000;

    /// <summary>A placeholder for a parameter of a library that is not loaded has the flag NO_SHOW_ALL.</summary>
    private const string Setup = """
        PREPARE databases AS SELECT datid, datname, stats_reset, xact_commit, blks_hit, blks_read FROM pg_stat_database WHERE datid <> 0;
        PREPARE clients AS
          SELECT count(*), current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
                   - current_setting('reserved_connections')::int,
                 'NO_SHOW_ALL' <> ALL (pg_settings_get_flags('pg_stat_statements.max')), max(state_change)
            FROM pg_stat_get_activity(NULL) WHERE backend_type = 'client backend';
        """;

    /// <summary>A session reports its commits only together with a table's counts (pgstat_report_stat, pgstat.c).</summary>
    private const string Flush = "SELECT pg_stat_force_next_flush() FROM pg_database LIMIT 1";

    /// <summary>Version 1.11 has <c>stats_since</c>.</summary>
    private const string Schema = $"""
        SET LOCAL lock_timeout = 200; {PostgresMetrics.StatementsSchema} AND e.extversion !~ '^1[.]([0-9]|10)$'
        """;

    private SamplingSession? _session;
    private DatabaseTotals? _databases;
    private StatementTotals? _statements;
    private long? _cpuMs;
    private long _readAt, _retryStatementsAt;
    private bool _wasActive;

    /// <summary>When a client last began or ended a statement.</summary>
    private string? _lastChange;

    /// <summary>Call it after each sample. It reads after a session's first sample, and at the end of each period.</summary>
    /// <param name="session">The sampler's. It is useless after an exception.</param>
    /// <param name="isActive">The sample has an active session.</param>
    public async Task<Reading?> ReadIfDueAsync(SamplingSession session, int second, bool isActive, CancellationToken stop)
    {
        _wasActive |= isActive;
        if (session != _session)
        {
            _session = session;
            _databases = null;
            _statements = null;
            _cpuMs = null;
            await session.QueryAsync(Setup, stop).ConfigureAwait(false);
        }
        else if ((second + 1) % Reading.PeriodSeconds != 0)
        {
            return null;
        }

        await session.QueryAsync(Flush, stop).ConfigureAwait(false);
        long ownCommits = session.Commits;
        var results = await session.QueryAsync("EXECUTE databases; EXECUTE clients", stop).ConfigureAwait(false);
        long now = Stopwatch.GetTimestamp();
        var cpuMs = FamilyCpuTime.Read(postmaster);
        string?[] clients = results[1][0];
        var databases = new DatabaseTotals(
            results[0].ToDictionary(r => Number(r[0]), r => (r[2], new DatabaseCounts(Number(r[3]), Number(r[4]), Number(r[5])))),
            ownCommits);
        long elapsedMs = _databases is null ? 0 : (long)Stopwatch.GetElapsedTime(_readAt, now).TotalMilliseconds;
        var reading = new Reading(second, elapsedMs, (int)Number(clients[0]), (int)Number(clients[1]))
        {
            Databases = _databases is null ? null : databases.Since(_databases),
            CpuMs = cpuMs >= _cpuMs ? cpuMs - _cpuMs : null,
        };

        // With thousands of entries, pg_stat_statements costs more than everything else, so it is not read while nothing runs.
        bool isIdle = !_wasActive && reading.Databases is { Commits: 0 } && clients[3] == _lastChange && _statements is not null;
        _databases = databases;
        _cpuMs = cpuMs;
        _readAt = now;
        _wasActive = false;
        _lastChange = clients[3];
        if (clients[2] != "t" || isIdle)
        {
            return reading with { Coverage = isIdle ? StatementCoverage.All : StatementCoverage.NotLoaded };
        }

        if (Environment.TickCount64 < _retryStatementsAt)
        {
            return reading with { Coverage = StatementCoverage.Unknown };
        }

        // The retry time is set before the query and cleared after it. An error ends the session, and must not end every following one too.
        _retryStatementsAt = Environment.TickCount64 + RetryStatementsMs;
        var names = results[0].ToDictionary(r => Number(r[0]), r => Literals.Decode(r[1]!));
        var statements = await ReadStatementsAsync(session, names, stop).ConfigureAwait(false);
        var (coverage, called) = statements?.Since(_statements) ?? (StatementCoverage.NotInstalled, []);
        _statements = statements;
        _retryStatementsAt = 0;
        return (reading with { Coverage = coverage, Statements = called.FindAll(s => s.Database.Length > 0) }).Trim(MostStatements);
    }

    /// <summary>Reads the totals without the statements' texts, which may hold literals. Returns null without the extension.</summary>
    private static async Task<StatementTotals?> ReadStatementsAsync(
        SamplingSession session, Dictionary<long, string> databases, CancellationToken stop)
    {
        if (await session.QueryAsync(Schema, stop).ConfigureAwait(false) is not [[[{ } quoted]]])
        {
            return null;
        }

        string schema = Literals.Decode(quoted);
        string sql = $"""
            SELECT userid, dbid, queryid, (date_part('epoch', stats_since) * 1e6)::int8, calls, (total_exec_time * 1000)::int8, rows
              FROM {schema}.pg_stat_statements(false) WHERE toplevel AND queryid IS NOT NULL;
            SELECT stats_reset, dealloc FROM {schema}.pg_stat_statements_info()
            """;
        var results = await session.QueryAsync(sql, stop).ConfigureAwait(false);
        var entries = results[0].Select(row => Array.ConvertAll(row, Number)).ToDictionary(
            n => (n[0], n[1], n[2]), n => (n[3], new StatementCounts(databases.GetValueOrDefault(n[1], ""), n[2], n[4], n[5], n[6])));
        return new StatementTotals(entries, results[1][0][0], Number(results[1][0][1]));
    }

    private static long Number(string? text) => long.Parse(text!, CultureInfo.InvariantCulture);
}
