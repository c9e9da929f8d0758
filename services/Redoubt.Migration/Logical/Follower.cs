using System.Diagnostics;
using Npgsql;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>Monitors the slots and replication workers of an import in the background. It changes nothing.</summary>
internal sealed class Follower(ImportRun run)
{
    /// <summary>A worker takes a while to start, and a database that is being replaced takes a while to return.</summary>
    private const int PollsBeforeProblem = 4;
    private const long CaughtUpBytes = 1 << 20;

    private const string Slots = """
        SELECT slot_name::text, coalesce(wal_status = 'lost', false), coalesce(pg_current_wal_flush_lsn() - confirmed_flush_lsn, 0)::int8,
          confirmed_flush_lsn::text FROM pg_replication_slots
        """;

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);

    private Dictionary<string, int> _workers = [];

    /// <summary>By slot: its position when its worker first failed, and the timestamp of that failure.</summary>
    private Dictionary<string, (string? Position, long At)> _stalledAt = [];
    private long _polledAt;
    private int _badPolls;

    public long? LagBytes { get; private set; }

    /// <summary>The estimated time until the lag is gone; null while it does not shrink.</summary>
    public long? SecondsLeft { get; private set; }

    /// <summary>Why the target does not follow.</summary>
    public string? Problem { get; private set; }

    /// <summary>A slot is gone. It is never made again: the target would go on with a gap.</summary>
    public string? Failure { get; private set; }

    private bool IsWanted => run.Record.Stage is Stage.Copying or Stage.Following;

    /// <summary>How long the database's slot has not advanced since its worker failed, while both servers answered.</summary>
    public TimeSpan StalledFor(DatabaseRecord database) =>
        _stalledAt.TryGetValue(database.Slot, out var stall) ? Stopwatch.GetElapsedTime(stall.At) : TimeSpan.Zero;

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                await WatchAsync(cancellation);
                (LagBytes, SecondsLeft, Problem, Failure, _stalledAt) = (null, null, null, null, []);
            }
            catch (Exception e) when (!cancellation.IsCancellationRequested)
            {
                (LagBytes, SecondsLeft, _stalledAt) = (null, null, []);
                Note(Failures.Describe(e, "Watching the replication"));
            }

            await Task.Delay(_badPolls > PollsBeforeProblem ? 4 * Period : Period, cancellation);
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
        while (IsWanted && uri == run.Uri && isReversed == run.Record.IsReversed)
        {
            await PollAsync(source, target, isReversed, cancellation);
            await Task.Delay(Period, cancellation);
        }
    }

    private async Task PollAsync(NpgsqlConnection source, NpgsqlConnection target, bool isReversed, CancellationToken cancellation)
    {
        // The record is read before the source is asked, so that every slot that is expected has already been created.
        var record = run.Record;
        var filled = record.Databases.FindAll(database => database.Copy >= Copy.Filled);
        var slots = await source.RowsAsync(
            Slots, row => (Name: row.GetString(0), IsLost: row.GetBoolean(1), Lag: row.GetInt64(2), Position: row.GetValue(3) as string),
            cancellation);
        var workers = (await target.RowsAsync(
            "SELECT subname::text, coalesce(min(pid), 0) FROM pg_stat_subscription WHERE relid IS NULL GROUP BY 1",
            row => (row.GetString(0), row.GetInt32(1)), cancellation)).ToDictionary();
        var lost = filled.Find(d => d.Copy >= Copy.Filled && !slots.Exists(slot => slot.Name == d.Slot && !slot.IsLost));
        Failure = lost is null || !IsWanted || isReversed != run.Record.IsReversed ? null : Comparison.Lost(run, lost);
        var stalled = filled.FindAll(d => d.Copy == Copy.Subscribed
            && (workers.GetValueOrDefault(d.Slot) == 0 || workers[d.Slot] != _workers.GetValueOrDefault(d.Slot)));
        _workers = workers;
        _stalledAt = (
            from slot in slots
            let isKnown = _stalledAt.TryGetValue(slot.Name, out var known) && known.Position == slot.Position && slot.Lag > 0
            where isKnown || stalled.Exists(d => d.Slot == slot.Name)
            select (slot.Name, isKnown ? _stalledAt[slot.Name] : (slot.Position, Stopwatch.GetTimestamp()))).ToDictionary();
        Note(stalled is [var first, ..] ? Subscriber.Stalled(run, first) : null);

        long lag = slots.Where(slot => record.Databases.Exists(d => d.Slot == slot.Name)).Select(slot => slot.Lag).Append(0).Max();
        double seconds = Stopwatch.GetElapsedTime(_polledAt).TotalSeconds;
        SecondsLeft = lag switch
        {
            < CaughtUpBytes => 0,
            _ when lag < LagBytes => (long)Math.Ceiling(seconds * lag / (LagBytes.Value - lag)),
            _ => null,
        };
        LagBytes = lag;
        _polledAt = Stopwatch.GetTimestamp();
    }

    private void Note(string? problem)
    {
        _badPolls = problem is null ? 0 : _badPolls + 1;
        Problem = _badPolls >= PollsBeforeProblem ? problem : null;
    }
}
