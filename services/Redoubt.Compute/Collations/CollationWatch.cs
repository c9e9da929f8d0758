using System.Diagnostics;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Status;
using Redoubt.Control.Values;
using Redoubt.Postgres.Queries;

namespace Redoubt.Compute.Collations;

/// <summary>
/// Keeps the primary's collation mismatches in the status. A version changes only when PostgreSQL starts on other libraries, so a database
/// that has no mismatch is checked only once for each start. The watch ends when every database is known to match.
/// </summary>
internal sealed class CollationWatch(AgentLogin login, ServerStatus status, ILogger logger)
{
    /// <summary>template0 records no version. A connection limit of -2 marks a database whose DROP was interrupted.</summary>
    private const string Databases = "SELECT oid::text, datname::text, datallowconn::text FROM pg_database "
        + "WHERE datname <> 'template0' AND datconnlimit <> -2 ORDER BY 2";

    private const int FailuresPerStep = 5;

    /// <summary>
    /// DROP DATABASE and CREATE DATABASE … TEMPLATE wait five seconds for other sessions to end. A check that is cut off has still
    /// warmed the cache for the next, and gets more time in steps, so that the largest catalog is read in the end.
    /// </summary>
    private static readonly TimeSpan SessionTime = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    private readonly HashSet<string> _matching = [];
    private readonly Dictionary<string, int> _failures = [];
    private Dictionary<string, CollationMismatch> _mismatches = [];
    private string? _logged;

    /// <summary>The delay before the first check.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>Ends as soon as it is stopped, also in the middle of a statement.</summary>
    public Task RunAsync(CancellationToken stop) => Task.Run(() => WatchAsync(stop), stop).WaitAsync(stop);

    private static bool IsFailure(Exception e) => AgentLogin.IsFailure(e) || e is OperationCanceledException;

    private async Task WatchAsync(CancellationToken stop)
    {
        await Task.Delay(Delay, stop).ConfigureAwait(false);

        // PostgreSQL logs a warning at each connection to a database with a mismatch, so checks get rarer while it lasts.
        long began = Stopwatch.GetTimestamp();
        while (!await CheckAllAsync(stop).ConfigureAwait(false))
        {
            long pause = Math.Clamp(Stopwatch.GetElapsedTime(began).Ticks / 20, ShortestPause.Ticks, LongestPause.Ticks);
            await Task.Delay(TimeSpan.FromTicks(pause), stop).ConfigureAwait(false);
        }
    }

    /// <returns>True when every database is known to match.</returns>
    private async Task<bool> CheckAllAsync(CancellationToken stop)
    {
        List<string[]> databases;
        try
        {
            await using var connection = await login.OpenAsync(stop).ConfigureAwait(false);
            databases = await connection.TableAsync(Databases, stop).ConfigureAwait(false);
        }
        catch (Exception e) when (IsFailure(e))
        {
            return false; // clients may have taken every connection
        }

        var before = _mismatches;
        bool failed = false;
        _mismatches = [];
        foreach (var (oid, name, isOpen) in databases.Where(d => !_matching.Contains(d[0])).Select(d => (d[0], d[1], d[2] == "true")))
        {
            try
            {
                if (isOpen)
                {
                    await CheckAsync(oid, name, stop).ConfigureAwait(false);
                }
            }
            catch (Exception e) when (IsFailure(e))
            {
                stop.ThrowIfCancellationRequested();
                _failures[oid] = _failures.GetValueOrDefault(oid) + 1;
                if (_failures[oid] == FailuresPerStep)
                {
                    logger.Warn($"Collation versions in database {UserText.Quote(name)} could not be checked yet: {e.Message}");
                }

                failed = true;
                if (before.TryGetValue(oid, out var earlier))
                {
                    _mismatches[oid] = earlier;
                }
            }
        }

        // A failed check that has found nothing reports nothing, so that it does not clear what an earlier primary has reported.
        if (!failed || _mismatches.Count > 0 || before.Count > 0)
        {
            Report([.. _mismatches.Values]);
        }

        return databases.TrueForAll(d => _matching.Contains(d[0]));
    }

    private async Task CheckAsync(string oid, string name, CancellationToken stop)
    {
        await using var connection = await login.OpenInAsync(name, stop).ConfigureAwait(false);
        using var timeout = stop.WithTimeout(SessionTime * (1 + (_failures.GetValueOrDefault(oid) / FailuresPerStep)));
        await connection.ExecuteAsync("SET jit = off; SET standard_conforming_strings = on", timeout.Token).ConfigureAwait(false);
        if (await CollationCheck.RunAsync(connection, name, timeout.Token).ConfigureAwait(false) is { } mismatch)
        {
            _mismatches[oid] = mismatch;
        }
        else
        {
            _matching.Add(oid);
        }
    }

    private void Report(List<CollationMismatch> mismatches)
    {
        status.CollationMismatches = mismatches;
        string? summary = mismatches.Count > 0 ? CollationMismatch.Summarize(mismatches) : null;
        if (summary is not null && summary != _logged)
        {
            _logged = summary;
            logger.Warn(summary);
        }
    }
}
