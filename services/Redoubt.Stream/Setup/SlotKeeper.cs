using System.Diagnostics;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Status;
using Redoubt.Wal;

namespace Redoubt.Streaming.Setup;

/// <summary>Watches the primary's slot through storage, and advances it to what the destination has committed, in every state.</summary>
internal sealed class SlotKeeper(StreamOptions options, PrimaryServer primary, ReaderClient reader, StreamStatus status, ILogger logger)
{
    /// <summary>Less WAL than this, without an event, is not worth a session. It is several times what an advance itself writes.</summary>
    private const ulong WorthwhileBytes = 32 << 10;

    /// <summary>
    /// So many advances after the last progress come without back-off: the restart LSN follows one snapshot record behind.
    /// </summary>
    private const int PromptAdvances = 3;

    private const int PollsUntilLost = 5;

    private volatile StorageView? _storage;
    private int _pollsWithoutSlot;

    /// <summary>Whether storage has been without the slot for a while. The decoder's copy would hide that until its next start.</summary>
    public bool IsMissing => Volatile.Read(ref _pollsWithoutSlot) >= PollsUntilLost;

    /// <summary>Resets <see cref="IsMissing"/> when a decoder has got a copy of the slot.</summary>
    public void Found() => Volatile.Write(ref _pollsWithoutSlot, 0);

    public Task RunAsync(CancellationToken cancellation) => Task.WhenAll(WatchAsync(cancellation), AdvanceAsync(cancellation));

    private static async Task<bool> PauseAsync(TimeSpan pause, CancellationToken cancellation)
    {
        await Task.Delay(pause, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !cancellation.IsCancellationRequested;
    }

    private async Task WatchAsync(CancellationToken cancellation)
    {
        do
        {
            try
            {
                var storage = _storage = await reader.InspectAsync(cancellation);
                status.Inspected(storage);
                Volatile.Write(ref _pollsWithoutSlot, storage.SlotHeldBytes is null ? Math.Min(_pollsWithoutSlot + 1, PollsUntilLost) : 0);
            }
            catch (Exception e) when (e is StreamException or OperationCanceledException)
            {
                // The run that needs the reader reports the error.
            }
        }
        while (await PauseAsync(options.PollInterval, cancellation));
    }

    private async Task AdvanceAsync(CancellationToken cancellation)
    {
        Lsn goal = default, restart = default, seen = default;
        long events = 0, advancedAt = 0;
        int advances = 0;
        string? failure = null;
        while (await PauseAsync(options.AdvanceInterval, cancellation))
        {
            if (status.Position is not { } position || status.Reason == StreamReasons.VolumeChanged
                || _storage is not { SlotHeldBytes: not null } storage || storage.Volume != position.Volume)
            {
                continue;
            }

            if (position.Lsn >= seen + WorthwhileBytes || status.Events != events)
            {
                goal = seen = position.Lsn;
                events = status.Events;
                advances = 0;
            }

            // An open transaction can hold the restart LSN back for any time, so the pause doubles, up to 64 intervals.
            var pause = options.AdvanceInterval * (1 << Math.Clamp(advances - PromptAdvances + 1, 0, 6));
            if (restart >= goal || (advances >= PromptAdvances && Stopwatch.GetElapsedTime(advancedAt) < pause))
            {
                continue;
            }

            try
            {
                await using var connection = await primary.OpenIfAwakeAsync(cancellation);
                restart = await AdvanceAsync(connection, position.Lsn, goal, cancellation);
                seen = position.Lsn;
                advancedAt = Stopwatch.GetTimestamp();
                advances++;
                failure = null;
            }
            catch (Exception e) when (e is StreamException or OperationCanceledException || Failures.IsOfConnection(e))
            {
                if (!cancellation.IsCancellationRequested && failure != Failures.TextOf(e))
                {
                    failure = Failures.TextOf(e);
                    logger.AdvanceFailed(failure);
                }
            }
        }
    }

    /// <returns>The slot's restart LSN afterwards.</returns>
    private async Task<Lsn> AdvanceAsync(NpgsqlConnection connection, Lsn to, Lsn goal, CancellationToken cancellation)
    {
        string slot = $"FROM pg_replication_slots WHERE slot_name = '{options.Definition.Slot}'";
        await connection.QueryAsync(
            $"SELECT pg_replication_slot_advance(slot_name, '{to}')::text {slot} AND confirmed_flush_lsn <= '{to}'", cancellation);
        var restart = await connection.LsnAsync($"SELECT restart_lsn {slot}", cancellation);
        if (restart < goal)
        {
            // The restart LSN moves only to a record of running transactions, and an idle primary writes none.
            await connection.LsnAsync("pg_log_standby_snapshot()", cancellation);
        }

        return restart;
    }
}
