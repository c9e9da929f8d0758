using System.Diagnostics;
using Npgsql;
using Redoubt.Migration.Servers;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>Watches slots, workers and the source's schema beside the steps. It changes nothing.</summary>
internal sealed class Follower(ImportRun run)
{
    /// <summary>A worker needs a moment to start, and a database that is being replaced a moment to return.</summary>
    private const int LooksBeforeProblem = 4;
    private const int LooksPerDigest = 10;

    private const string Slots = """
        SELECT slot_name::text, coalesce(wal_status = 'lost', false), coalesce(pg_current_wal_flush_lsn() - confirmed_flush_lsn, 0)::bigint
        FROM pg_replication_slots
        """;

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);

    private Dictionary<string, int> _workers = [];
    private long _lookedAt;
    private int _badLooks;

    public long? LagBytes { get; private set; }

    /// <summary>Until the lag is gone; null while it does not shrink.</summary>
    public long? SecondsLeft { get; private set; }

    /// <summary>Why the target does not follow.</summary>
    public string? Problem { get; private set; }

    /// <summary>A slot is gone. It is never made again: the target would go on with a gap.</summary>
    public string? Failure { get; private set; }

    public string? SchemaChange { get; private set; }

    private bool IsWanted => run.Record.Stage is Stage.Copying or Stage.Following;

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                await WatchAsync(cancellation);
                (LagBytes, SecondsLeft, Problem, Failure, SchemaChange) = (null, null, null, null, null);
            }
            catch (Exception e) when (!cancellation.IsCancellationRequested)
            {
                (LagBytes, SecondsLeft) = (null, null);
                Note(Failures.Describe(e, "Watching the replication"));
            }

            await Task.Delay(_badLooks > LooksBeforeProblem ? 4 * Period : Period, cancellation);
        }
    }

    private async Task WatchAsync(CancellationToken cancellation)
    {
        if (!IsWanted)
        {
            return;
        }

        var (uri, isReversed) = (run.Uri, run.Record.IsReversed);
        await using var source = await run.Source.OpenAsync(null, cancellation);
        await using var target = await run.Target.OpenAsync(null, cancellation);
        for (long look = 0, digestAt = 0; IsWanted && uri == run.Uri && isReversed == run.Record.IsReversed; look++)
        {
            await LookAsync(source, target, isReversed, cancellation);
            if (run.Record.Stage == Stage.Following && look >= digestAt)
            {
                // A large catalog is read less often, so that it takes at most a hundredth of the source's time.
                long began = Stopwatch.GetTimestamp();
                SchemaChange = Comparison.Describe(await run.SchemaChangesAsync(run.Record.Databases, cancellation));
                digestAt = look + Math.Clamp((long)(100 * Stopwatch.GetElapsedTime(began) / Period), LooksPerDigest, 60 * LooksPerDigest);
            }

            await Task.Delay(Period, cancellation);
        }
    }

    private async Task LookAsync(NpgsqlConnection source, NpgsqlConnection target, bool isReversed, CancellationToken cancellation)
    {
        // Taken first, so that each slot that is expected has been created before the source is asked.
        var record = run.Record;
        var filled = record.Databases.FindAll(database => database.Copy >= Copy.Filled);
        var slots = await source.RowsAsync(
            Slots, row => (Name: row.GetString(0), IsLost: row.GetBoolean(1), Lag: row.GetInt64(2)), cancellation);
        var workers = (await target.RowsAsync(
            "SELECT subname::text, coalesce(min(pid), 0) FROM pg_stat_subscription GROUP BY 1",
            row => (row.GetString(0), row.GetInt32(1)), cancellation)).ToDictionary();
        var lost = filled.Find(d => d.Copy >= Copy.Filled && !slots.Exists(slot => slot.Name == d.Slot && !slot.IsLost));
        Failure = lost is null || !IsWanted || isReversed != run.Record.IsReversed ? null : Comparison.Lost(lost);
        var stalled = filled.Find(d => d.Copy == Copy.Subscribed
            && (workers.GetValueOrDefault(d.Slot) is var pid && (pid == 0 || pid != _workers.GetValueOrDefault(d.Slot))));
        _workers = workers;
        Note(stalled is null ? null : Subscriber.Stalled(run, stalled));

        long lag = slots.Where(slot => record.Databases.Exists(d => d.Slot == slot.Name)).Select(slot => slot.Lag).Append(0).Max();
        double seconds = Stopwatch.GetElapsedTime(_lookedAt).TotalSeconds;
        SecondsLeft = lag < (1 << 20) ? 0 : lag < LagBytes ? (long)Math.Ceiling(seconds * lag / (LagBytes.Value - lag)) : null;
        (LagBytes, _lookedAt) = (lag, Stopwatch.GetTimestamp());
    }

    private void Note(string? problem)
    {
        _badLooks = problem is null ? 0 : _badLooks + 1;
        Problem = _badLooks >= LooksBeforeProblem ? problem : null;
    }
}
