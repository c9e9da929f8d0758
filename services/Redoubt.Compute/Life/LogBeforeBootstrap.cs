using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Wal;

namespace Redoubt.Compute.Life;

/// <summary>
/// Gives those who follow the log from the start of a file what earlier computes wrote of the file in which this one's log begins: the page of the
/// checkpoint before PostgreSQL starts, because it writes that page again with all that is on it, and the rest beside the log while it runs. Replication slots
/// get their oldest file too, of which storage may have only a part.
/// </summary>
/// <param name="log">Reads it from storage.</param>
/// <param name="control">Of the bootstrap.</param>
/// <param name="first">Where the log in the data directory begins.</param>
/// <param name="end">Where the earlier log ends.</param>
/// <param name="directory">PostgreSQL's.</param>
/// <param name="logger">Told when it cannot be had.</param>
internal sealed class LogBeforeBootstrap(EarlierLog log, ControlState control, Lsn first, Lsn end, DataDirectory directory, ILogger logger) : IAsyncDisposable
{
    /// <summary>Log that no slot asks for, up to 16 MiB, is fetched so much later: the first commits need processor and storage more.</summary>
    private static readonly TimeSpan AfterTheStart = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongestRetry = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RoomInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan RoomTimeout = TimeSpan.FromSeconds(30);
    private readonly CancellationTokenSource _ending = new();
    private readonly Lsn _page = WalAddress.PageStart(first);
    private Task _keeping = Task.CompletedTask;

    /// <summary>Takes bytes from the disk's budget; false while it has none.</summary>
    public required Func<int, bool> TryTakeRoom { get; init; }

    /// <summary>Puts the earlier log on the checkpoint's page.</summary>
    public async Task FillPageAsync(CancellationToken cancellationToken)
    {
        if (end > _page && await log.ReadAsync(control, _page, end, Lsn.Invalid, cancellationToken).ConfigureAwait(false) is { } before)
        {
            directory.WriteLogBefore(_page, before.Span, control.Timeline);
        }
    }

    /// <summary>Puts the log of a file that is not there, or not from its beginning on.</summary>
    /// <param name="needed">Where somebody reads on, in the file in which the log begins or an older one: if not all of the file can be had, its pages from there on.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>False when no copy that answers has it.</returns>
    private async Task<bool> PutFileAsync(Lsn needed, CancellationToken cancellationToken)
    {
        Lsn start = WalAddress.SegmentStart(needed);
        bool isLast = start == WalAddress.SegmentStart(first);
        if (isLast ? start == _page || directory.HasEarlierLog : directory.HasLogFile(start, control.Timeline))
        {
            return true;
        }

        Lsn to = isLast ? end : start + WalAddress.SegmentSize, from = start;
        var bytes = await log.ReadAsync(control, from, to, Lsn.Invalid, cancellationToken).ConfigureAwait(false);
        if (bytes is null && needed > start)
        {
            from = WalAddress.PageStart(needed);
            bytes = from >= _page ? ReadOnlyMemory<byte>.Empty : await log.ReadAsync(control, from, to, needed, cancellationToken).ConfigureAwait(false);
        }

        if (bytes is not { } found)
        {
            return false;
        }

        if (isLast)
        {
            int length = (int)Math.Min((ulong)found.Length, _page > from ? _page - from : 0);
            await directory.WriteEarlierLogAsync(from, found.Span[..length], TakeRoomAsync).ConfigureAwait(false);
        }
        else
        {
            await directory.WriteLogFileAsync(from, found.Span, control, TakeRoomAsync).ConfigureAwait(false);
        }

        return true;
    }

    private async Task TakeRoomAsync(int bytes)
    {
        if (!await Polling.UntilAsync(() => TryTakeRoom(bytes), RoomInterval, RoomTimeout, _ending.Token).ConfigureAwait(false))
        {
            throw new IOException("the compute's disk is full, and nothing can be evicted");
        }
    }

    /// <summary>Begins to get what is before that page, and older files; PostgreSQL starts meanwhile, and who asks for it earlier waits.</summary>
    /// <param name="needed">Positions in files from which on slots need them, in the order in which they are got.</param>
    /// <param name="page">Tells pgshim of it.</param>
    public void Keep(IReadOnlyList<Lsn> needed, LogPage page)
    {
        page.SetEarlierComes(true);
        _keeping = Task.Run(() => KeepAsync(needed, page), CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync().ConfigureAwait(false);
        await _keeping.ConfigureAwait(false);
        _ending.Dispose();
    }

    /// <returns>The positions whose files could not be had, and may be later.</returns>
    private async Task<List<Lsn>> PutFilesAsync(IReadOnlyList<Lsn> needed)
    {
        var missing = new List<Lsn>();
        foreach (var position in needed)
        {
            if (!await PutFileAsync(position, _ending.Token).ConfigureAwait(false) && !await log.IsGoneAsync(position, _ending.Token).ConfigureAwait(false))
            {
                missing.Add(position);
            }
        }

        return missing;
    }

    private async Task KeepAsync(IReadOnlyList<Lsn> needed, LogPage page)
    {
        try
        {
            await Task.Delay(needed.Count == 0 ? AfterTheStart : TimeSpan.Zero, _ending.Token).ConfigureAwait(false);
            var missing = await PutFilesAsync(needed).ConfigureAwait(false);
            await PutFileAsync(WalAddress.SegmentStart(first), _ending.Token).ConfigureAwait(false);

            // The only copy that has a slot's log may be away. Its consumer gets an error meanwhile, and comes again.
            page.SetEarlierComes(false);
            for (var pause = FirstRetry; missing.Count > 0; pause = pause * 2 < LongestRetry ? pause * 2 : LongestRetry)
            {
                logger.Warn($"replication slots need WAL from {missing[^1]} on, which no reachable copy has; retrying");
                await Task.Delay(pause, _ending.Token).ConfigureAwait(false);
                missing = await PutFilesAsync(missing).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logger.Warn($"standbys and subscribers cannot get WAL before {_page}: {e.Message}");
        }
        catch (OperationCanceledException)
        {
            // This life is over.
        }
        finally
        {
            page.SetEarlierComes(false);
        }
    }
}
