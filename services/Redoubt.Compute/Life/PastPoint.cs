using Grpc.Core;
using Redoubt.Archive.Targets;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Replica;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Life;

/// <summary>Finds where a replica begins, and stays, that shows the past (docs/decisions/0114).</summary>
/// <param name="volume">Knows how far back storage reaches.</param>
/// <param name="logger">For who reads log.</param>
internal sealed class PastPoint(VolumeWatch volume, ILogger logger)
{
    private const int MostAskings = 60;
    private static readonly TimeSpan AskAgain = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SummariesTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Where that is.</summary>
    /// <exception cref="NoSuchMomentException">Storage does not reach back so far, or that moment has not come.</exception>
    public async Task<ReplicaStart> FindAsync(Moment moment, CancellationToken cancellationToken)
    {
        do
        {
            await volume.LookAsync(cancellationToken).ConfigureAwait(false);
        }
        while (volume.Vdl < VdlRecovery.FirstRecord);

        Lsn at = moment.Lsn ?? await LocateAsync(moment.Time, cancellationToken).ConfigureAwait(false);
        if (at.Value > volume.Vdl)
        {
            throw new NoSuchMomentException($"there is no {at} yet: the WAL ends at {new Lsn(volume.Vdl)}");
        }

        if (at.Value <= VdlRecovery.FirstRecord)
        {
            throw new NoSuchMomentException($"the cluster did not exist yet at {at}");
        }

        if (at.Value < volume.Horizon)
        {
            throw await TooOldAsync($"storage does not reach back to {at}", default, cancellationToken).ConfigureAwait(false);
        }

        var (points, control) = await AskCopiesAsync(at, cancellationToken).ConfigureAwait(false);
        if (control.ForeignTimeline is not null)
        {
            throw new NoSuchMomentException($"{at} is before the cutover of the physical import; name a later point");
        }

        // Group 0 goes on behind its counters only inside a record, which is left out.
        ulong end = points[0].GroupEnd > control.Lsn.Value ? control.Lsn.Value : points.Max(p => p.GroupEnd);
        if (control.Lsn.Value < end)
        {
            control.MoveTo(new Lsn(end), control.Lsn);
        }

        return new ReplicaStart(control, [control.BeginStandbyThatStays(DateTimeOffset.UtcNow)]);
    }

    /// <summary>Asks again while copies start, a call is late, or a primary raises the epoch. Only a write quorum's answers are final.</summary>
    private async Task<(GroupPosition[] Points, ControlState Control)> AskCopiesAsync(Lsn at, CancellationToken cancellationToken)
    {
        for (int asked = 0, askedOfQuorum = 0; ; asked++)
        {
            if (await volume.LocateAsync(at.Value, cancellationToken).ConfigureAwait(false) is { } points
                && await volume.ControlAsync(at.Value, cancellationToken).ConfigureAwait(false) is { } control)
            {
                return (points, control);
            }

            if (at.Value < await volume.EarliestAsync(cancellationToken).ConfigureAwait(false))
            {
                throw await TooOldAsync($"storage's WAL does not reach back to {at}", default, cancellationToken).ConfigureAwait(false);
            }

            askedOfQuorum = volume.HearsWriteQuorum ? askedOfQuorum + 1 : 0;
            if (askedOfQuorum > MostAskings)
            {
                throw new NoSuchMomentException($"too few copies have the WAL at {at} and shortly before; "
                    + "name a later point or a snapshot, or try again if some are down");
            }

            if (asked == 0)
            {
                logger.WaitsForCopies(at);
            }

            await Task.Delay(AskAgain, cancellationToken).ConfigureAwait(false);
            await volume.LookAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>An LSN at which just those transactions have committed that had at a time.</summary>
    private async Task<Lsn> LocateAsync(DateTimeOffset time, CancellationToken cancellationToken)
    {
        var (horizon, logStart, end) = (new Lsn(volume.Horizon), new Lsn(volume.LogStart), new Lsn(volume.Vdl));
        var (last, next) = await CommitsAroundAsync(time, logStart > horizon ? logStart : horizon, end, cancellationToken).ConfigureAwait(false);
        if (!last.IsValid && logStart < horizon)
        {
            // On a quiet cluster only older log tells whether the oldest versions are still those of that time.
            (last, next) = await CommitsAroundAsync(time, logStart, end, cancellationToken).ConfigureAwait(false);
        }

        return next switch
        {
            _ when last > horizon => last,
            null when last.IsValid || logStart.Value < VdlRecovery.FirstRecord => end,
            { } commit when last.IsValid && commit.End > horizon => horizon,
            { } commit => throw await TooOldAsync(
                $"storage keeps nothing from before the commit of {commit.Time:u}, so it does not reach back to {time:u}",
                commit.End, cancellationToken).ConfigureAwait(false),
            null => throw await TooOldAsync(
                $"the WAL that storage keeps has no commit by which to find {time:u}", end, cancellationToken).ConfigureAwait(false),
        };
    }

    /// <summary>A cluster that has all of its WAL begins with its first commit.</summary>
    private async Task<NoSuchMomentException> TooOldAsync(string why, Lsn firstCommit, CancellationToken cancellationToken)
    {
        ulong earliest = await volume.EarliestAsync(cancellationToken).ConfigureAwait(false);
        var point = earliest > VdlRecovery.FirstRecord ? new Lsn(earliest) : firstCommit;
        return new NoSuchMomentException(
            $"{why}; the earliest point for a replica is {point}, or a snapshot, and spec.history (--history) keeps more from now on",
            point);
    }

    /// <returns>Null when the copy cannot tell: the volume is a branch or has no history window.</returns>
    private async Task<FindTimeReply?> FindInSummariesAsync(DateTimeOffset time, Lsn from, Lsn to, CancellationToken cancellationToken)
    {
        FindTimeReply? found = null;
        for (int tried = 0; found is null && tried < volume.Copies && volume.LogSource(0, tried) is { } copy; tried++)
        {
            long target = TransactionTime.Of(time);
            var request = new FindTimeRequest { Root = copy.Id.Volume, Time = target, After = from.Value, UpTo = to.Value };
            try
            {
                found = await copy.Process.History.FindTimeAsync(request, null, DateTime.UtcNow + SummariesTimeout, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (RpcException e) when (e.Refusal() == Refusal.Horizon)
            {
                // Another copy may keep more WAL.
            }
            catch (RpcException)
            {
                break;
            }
        }

        // A copy that has not been heard for seconds counts as gone.
        await volume.LookAsync(cancellationToken).ConfigureAwait(false);
        return found;
    }

    /// <summary>In the log between two positions: the point for a time, and the first transaction that ended after it.</summary>
    private async Task<(Lsn Last, (Lsn End, DateTimeOffset Time)? Next)> CommitsAroundAsync(DateTimeOffset time, Lsn from, Lsn to, CancellationToken cancellationToken)
    {
        var search = new TimeSearch(time);
        if (await FindInSummariesAsync(time, from, to, cancellationToken).ConfigureAwait(false) is { } found)
        {
            search.Take(found);
            return (search.Point, search.Next);
        }

        using var tail = new LogTail(volume, from, logger);
        for (long lookedAt = Environment.TickCount64; tail.Position < to;)
        {
            if (Environment.TickCount64 - lookedAt > 500)
            {
                // A copy that has not been heard for seconds counts as gone.
                await volume.LookAsync(cancellationToken).ConfigureAwait(false);
                lookedAt = Environment.TickCount64;
            }

            tail.Receive(timeoutMs: 100);
            while (tail.TryTake(out var entry) && entry.End <= to)
            {
                if (!search.Take(new LogEntry { Kind = entry.Kind, Epoch = 0, PrevEnd = entry.PrevEnd, Start = entry.Start, End = entry.End, GroupMask = entry.GroupMask, Body = entry.Body }))
                {
                    return (search.Point, search.Next);
                }
            }
        }

        return (search.Point, null);
    }
}
