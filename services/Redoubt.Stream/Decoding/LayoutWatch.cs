using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Tables;
using Redoubt.Wal;

namespace Redoubt.Streaming.Decoding;

/// <summary>
/// Keeps the stored table layouts in step with the decoder's catalog. It accepts a harmless migration. Any other marks its table for a new
/// snapshot, and the mark stays even if the migration is undone.
/// </summary>
internal sealed class LayoutWatch(StreamDefinition stream, Destination destination, ILogger logger) : IDisposable
{
    /// <summary>Serializes the readings: an older one must not be compared with what a newer one has stored.</summary>
    private readonly SemaphoreSlim _turn = new(1);
    private string? _stamp;

    public async Task FollowAsync(NpgsqlConnection decoder, CancellationToken cancellation)
    {
        using var turn = await _turn.EnterAsync(cancellation);
        string? stamp = await Layouts.StampAsync(decoder, cancellation);
        if (stamp != _stamp)
        {
            var layouts = await Layouts.ReadAsync(decoder, stream, cancellation);
            await CompareAsync(layouts, await decoder.LsnAsync("pg_last_wal_replay_lsn()", cancellation), cancellation);
            _stamp = stamp;
        }
    }

    /// <summary>Marks a table for a new snapshot.</summary>
    public async Task MarkAsync(TableState table, string cause, CancellationToken cancellation)
    {
        if (destination.State.Tables.GetValueOrDefault(table.Id) is { IsLeaving: false })
        {
            await destination.CommitAsync(null, state => state.Leave([table]), cancellation);
            logger.TableStale(UserText.Quote(table.Table.ToString()), cause);
        }
    }

    public void Dispose() => _turn.Dispose();

    private static TableState TakeOver(TableState table, TableLayout now, Lsn replayed)
    {
        var before = table.Layout ?? now;
        var labels = now.Types.Keys.Except(before.Types.Keys).Select(key => KeyValuePair.Create(key, replayed))
            .Concat(table.NewLabels?.AsEnumerable() ?? []).ToDictionary(StringComparer.Ordinal);
        return table with
        {
            Layout = now,
            KeyMayHaveLapsed = table.KeyMayHaveLapsed || !before.KeepsPrimaryKey(now),
            NewLabels = labels.Count == 0 ? null : labels,
        };
    }

    private async Task CompareAsync(Dictionary<uint, TableLayout> layouts, Lsn replayed, CancellationToken cancellation)
    {
        // A state of release 0.2.0 has no layouts, and takes the first ones as they are.
        var changed = destination.State.Live
            .Where(table => !table.IsLeaving && layouts.TryGetValue(table.Oid, out var now) && table.Layout?.IsSame(now) != true)
            .ToLookup(table => table.Root is { } root && table.Layout?.WasDetached(layouts[table.Oid], root) == true
                ? "it was detached and attached again" : table.Layout?.ChangeTo(layouts[table.Oid]));
        if (changed.Count == 0)
        {
            return;
        }

        var stale = changed.Where(cause => cause.Key is not null).ToList();
        await destination.CommitAsync(
            null,
            state => state.Change(changed[null], table => TakeOver(table, layouts[table.Oid], replayed))
                .Leave(stale.SelectMany(same => same)),
            cancellation);
        foreach (var (table, cause) in stale.SelectMany(same => same.Select(table => (table, same.Key!))))
        {
            logger.TableStale(UserText.Quote(table.Table.ToString()), cause);
        }
    }
}
