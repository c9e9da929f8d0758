using Redoubt.Archive;
using Redoubt.Archive.Targets;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Archiving;

/// <summary>
/// Writes the <see cref="Heartbeat"/> of an archive while no transaction ends, less and less often. An acknowledged commit is on a write
/// quorum, so the longest log of a read quorum has it. That does not hold for a standby cluster, which writes none.
/// A replaced volume vouches only for the time until the switch, because later commits are its successor's.
/// </summary>
internal sealed class HeartbeatWriter(SegmentContext context, SegmentLedger ledger, PeerSet peers, VolumeArchive archive, StoredTerm term)
{
    /// <summary>The interval is the time since the last transaction divided by this.</summary>
    private const int IntervalDivisor = 3;
    private static readonly TimeSpan ApplyPoll = TimeSpan.FromMilliseconds(10);
    private long _newestTransaction = -1;
    private DateTimeOffset _quietSince;
    private DateTimeOffset _due;
    private Heartbeat? _waiting;

    /// <summary>Comes before each write. False: the archive is not the one that was proved.</summary>
    public Func<CancellationToken, Task<bool>> MayWrite { get; init; } = static _ => Task.FromResult(true);

    /// <summary>Time until the next heartbeat. Zero or less: it is due, or waits for WAL.</summary>
    public TimeSpan DueIn => _due - context.Time.GetUtcNow();

    /// <param name="newestTransaction">When the newest archived transaction ended (<c>TimestampTz</c>).</param>
    public async Task TurnAsync(long newestTransaction, CancellationToken cancellation)
    {
        var now = context.Time.GetUtcNow();
        if (newestTransaction != _newestTransaction)
        {
            (_newestTransaction, _quietSince, _due, _waiting) = (newestTransaction, now, now, null);
            return;
        }

        // Log may be coming that ends no transaction; what was seen a turn ago is archived by now, unless recovery has cut it off.
        if ((_waiting is null || now > _waiting.Time + Heartbeat.LongestInterval) && now >= _due)
        {
            var interval = TimeSpan.FromTicks(Math.Min((now - _quietSince).Ticks / IntervalDivisor, Heartbeat.LongestInterval.Ticks));
            _waiting = await ProveAsync(now, now + interval, cancellation).ConfigureAwait(false);
        }

        if (_waiting is { } heartbeat && await TryWriteAsync(heartbeat, cancellation).ConfigureAwait(false))
        {
            (_waiting, _due) = (null, heartbeat.Next > heartbeat.Time ? heartbeat.Next : now + Heartbeat.LongestInterval);
        }
    }

    /// <summary>Writes a last heartbeat at shutdown, after the remaining WAL is archived, unless too many copies have stopped.</summary>
    public async Task FinishAsync(CancellationToken cancellation)
    {
        var now = context.Time.GetUtcNow();
        if (await ProveAsync(now, now, cancellation).ConfigureAwait(false) is { } heartbeat)
        {
            // TryWriteAsync needs the WAL applied. The wait is short, because the applier hurries when the writer's stream ends.
            while (ledger.Archive.Archived >= heartbeat.LogEnd && ledger.Store.Applied < heartbeat.LogEnd)
            {
                await Task.Delay(ApplyPoll, context.Time, cancellation).ConfigureAwait(false);
            }

            await TryWriteAsync(heartbeat, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Only applied WAL shows a handover, after which the peer has commits that this archive lacks.</summary>
    private async Task<bool> TryWriteAsync(Heartbeat heartbeat, CancellationToken cancellation)
    {
        if (ledger.Archive.Archived < heartbeat.LogEnd || !term.TakesWritesAt(heartbeat.LogEnd)
            || !await MayWrite(cancellation).ConfigureAwait(false))
        {
            return false;
        }

        await heartbeat.WriteAsync(archive, cancellation).ConfigureAwait(false);
        return true;
    }

    /// <returns>Null: this copy cannot vouch for any time.</returns>
    private async Task<Heartbeat?> ProveAsync(DateTimeOffset now, DateTimeOffset next, CancellationToken cancellation)
    {
        var others = await peers.StatesAsync(context.Group, cancellation).ConfigureAwait(false);
        var newest = others.Select(other => other.State).Append(ledger.State()).GroupBy(state => state.Epoch).MaxBy(epoch => epoch.Key)!;
        bool mayBeStandby = newest.Key == 0 || newest.Any(state => WriterId.Parse(state.Writer).IsFollower) || !term.TakesWritesAt(0);
        List<ulong> ends = [ledger.State().Scl, .. others.Where(other => other.State.Joined).Select(other => other.State.Scl)];
        if (!ledger.Members.Counts || mayBeStandby || ends.Count < context.Options.Shape.ReadQuorum)
        {
            return null;
        }

        return SuccessorFile.Read(context.Options.DataDir) switch
        {
            null when !others.Exists(other => other.State.Replaced) => new Heartbeat(now, ends.Max(), next),
            { Since: { } since } when since <= now => new Heartbeat(since, ends.Max(), since),
            _ => null,
        };
    }
}
