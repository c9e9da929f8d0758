using Redoubt.Archive.Stores;
using Redoubt.Wal;

namespace Redoubt.Archive.Lineage;

/// <summary>The volumes that archive under one URL, and how they descend from each other. Not thread-safe.</summary>
/// <remarks>All methods throw <see cref="ObjectStoreException"/> when the store is unreachable.</remarks>
/// <param name="store">The caller keeps ownership of it.</param>
/// <param name="seal">Volumes with another key count as unrelated.</param>
public sealed class ArchiveCatalog(IObjectStore store, ObjectSeal seal)
{
    private readonly Dictionary<string, VolumeRecord> _records = [];

    /// <summary>Ids of the volumes, as of the last <see cref="ListAsync"/>.</summary>
    public IReadOnlyList<string> Volumes { get; private set; } = [];

    public async Task ListAsync(CancellationToken cancellation) =>
        Volumes = [.. (await store.FoldersAsync(cancellation).ConfigureAwait(false)).Where(name => Guid.TryParseExact(name, "D", out _))];

    public VolumeArchive Open(string volume) => new(store, seal, volume);

    /// <summary>Reads and caches a volume's lineage record. Returns null if it has none.</summary>
    public async Task<VolumeRecord?> RecordAsync(string volume, CancellationToken cancellation)
    {
        if (_records.TryGetValue(volume, out var record))
        {
            return record;
        }

        record = await VolumeRecord.ReadAsync(Open(volume), cancellation).ConfigureAwait(false);
        if (record is not null)
        {
            _records[volume] = record;
        }

        return record;
    }

    /// <summary>The volume that has taken a volume's place; null: none has, or that volume is in use again.</summary>
    public async Task<Successor?> SuccessorAsync(string volume, CancellationToken cancellation)
    {
        Successor? newest = null;
        foreach (string other in Volumes.Where(other => other != volume))
        {
            if (await RecordAsync(other, cancellation).ConfigureAwait(false) is { } record && record.Replaces == volume
                && !(newest?.Record.Began > record.Began))
            {
                newest = new Successor(other, record);
            }
        }

        // A branch takes commits until its reset is decided, and never after.
        if (newest is null || newest.Record.IsOfReset())
        {
            return newest;
        }

        var end = await EndAsync(volume, cancellation).ConfigureAwait(false);

        // An archive that begins after the switch has that time for its newest transaction, although the volume ends at the fork.
        bool endsAtFork = newest.Record.Parent == volume && new Lsn(end?.At ?? 0).ToString() == newest.Record.ForkLsn;
        return !endsAtFork && NewestTransaction(end) > newest.Record.Began
            ? null
            : newest with { IsUpgrade = newest.Record.Parent == volume && newest.Record.PgVersion > end?.Base.PgVersion };
    }

    /// <summary>The one volume that no other has replaced; null: there are several clusters here, or none.</summary>
    public async Task<string?> CurrentAsync(CancellationToken cancellation)
    {
        var current = new List<string>();
        foreach (string volume in Volumes)
        {
            if (await SuccessorAsync(volume, cancellation).ConfigureAwait(false) is null)
            {
                current.Add(volume);
            }
        }

        return current is [var only] ? only : null;
    }

    /// <summary>
    /// Lists the volumes, and finds those with a base backup that a cluster of this name may have had last, newest first. There are several
    /// if clusters of that name have run at the same time. A volume whose record cannot be read may be that cluster's, under a key that
    /// was lost with it.
    /// </summary>
    public async Task<List<string>> LastOfAsync(string cluster, CancellationToken cancellation)
    {
        await ListAsync(cancellation).ConfigureAwait(false);
        var found = new List<(string Volume, bool IsCurrent, DateTimeOffset? Began)>();
        foreach (string volume in Volumes)
        {
            var record = await RecordAsync(volume, cancellation).ConfigureAwait(false);
            if ((record?.Cluster ?? cluster) == cluster && await Open(volume).BasesAsync(cancellation).ConfigureAwait(false) is [_, ..])
            {
                bool isCurrent = record is not null && await SuccessorAsync(volume, cancellation).ConfigureAwait(false) is null;
                found.Add((volume, isCurrent, record?.Began));
            }
        }

        if (found.OrderByDescending(each => (each.IsCurrent, each.Began)).ToList() is not [var newest, .. var others])
        {
            return [];
        }

        List<string> last = [newest.Volume];
        foreach (var other in others)
        {
            if (newest.Began is not { } began || (other.IsCurrent && await RanAfterAsync(other.Volume, began).ConfigureAwait(false)))
            {
                last.Add(other.Volume);
            }
        }

        return last;

        async Task<bool> RanAfterAsync(string volume, DateTimeOffset time) =>
            (await ArchiveEnd.ReadAsync(Open(volume), cancellation).ConfigureAwait(false)).Time > time;
    }

    /// <summary>Why the end of a volume without a successor may not be its cluster's last state; null: it is.</summary>
    public async Task<string?> DoubtOfEndAsync(RestorePoint end, CancellationToken cancellation) =>
        await AlternativeAsync(end.Base.Volume, TransactionTime.ToMoment(end.Time), DateTimeOffset.UtcNow, cancellation)
            .ConfigureAwait(false) is { } other
            ? $"the source cluster may have gone on as volume {other}, after an in-place restore was undone"
            : null;

    /// <summary>Describes a volume in phrases that help a user choose among several.</summary>
    public async Task<List<string>> DescribeAsync(string volume, CancellationToken cancellation)
    {
        var record = await RecordAsync(volume, cancellation).ConfigureAwait(false);
        var newest = await NewestTransactionAsync(volume, cancellation).ConfigureAwait(false);
        var successor = await SuccessorAsync(volume, cancellation).ConfigureAwait(false);
        bool isUpgrade = record?.Parent is { } before
            && record.PgVersion > (await EndAsync(before, cancellation).ConfigureAwait(false))?.Base.PgVersion;
        string made = isUpgrade ? $"upgraded to PostgreSQL {record!.PgVersion}" : "restored in place";
        string?[] facts =
        [
            record?.Cluster is { } cluster ? $"cluster {cluster}" : null,
            newest is { } time ? $"newest transaction {VolumeRecord.Show(time)}" : null,
            record is null ? null : $"began {VolumeRecord.Show(record.Began)}",
            record?.Parent is { } parent ? $"{made} from {record.ForkLsn} of {parent}" : null,
            successor is null ? null : $"replaced by {successor.Volume}",
            record is null && newest is null ? "another encryption key, or nothing to restore" : null,
        ];
        return [.. facts.OfType<string>()];
    }

    /// <summary>
    /// Why the archive of a volume's parent may not have the history that the volume was forked from; null: it has. An archive that
    /// storage has refused, because the disks were put back, has other WAL at the same LSNs, and has stopped before the fork.
    /// </summary>
    internal async Task<string?> DoubtOfParentAsync(string volume, CancellationToken cancellation)
    {
        if (await RecordAsync(volume, cancellation).ConfigureAwait(false) is not { Parent: { } parent, ForkTime: { } forked } record)
        {
            return null;
        }

        var end = await ArchiveEnd.ReadAsync(Open(parent), cancellation).ConfigureAwait(false);

        // An upgrade forks at the very end.
        bool isUpgrade = record.PgVersion > end.PgVersion;
        return end.At.ToString() == record.ForkLsn || (!isUpgrade && end.Time >= forked) ? null
            : $"its archive does not lead to the fork of volume {volume} at {VolumeRecord.Show(forked)}, and has another history if the "
                + "disks were put back or copied";
    }

    /// <summary>
    /// Another volume that the cluster may have had at a time; null: there is none. The undo of a local in-place restore returns to the
    /// replaced volume, and the archive does not record when.
    /// </summary>
    /// <param name="volume">The volume that seems to cover the time.</param>
    /// <param name="newest">Its last transaction up to the time.</param>
    internal async Task<string?> AlternativeAsync(string volume, DateTimeOffset newest, DateTimeOffset time, CancellationToken cancellation)
    {
        var switches = new List<(string From, string To, DateTimeOffset Began)>();
        foreach (string other in Volumes)
        {
            if (await RecordAsync(other, cancellation).ConfigureAwait(false) is { Parent: not null, Replaces: { } replaced } record
                && record.Began <= time)
            {
                switches.Add((replaced, other, record.Began));
            }
        }

        HashSet<string> seen = [volume];
        var pending = new Queue<string>(seen);
        while (pending.TryDequeue(out string? known))
        {
            foreach (var (from, to, began) in switches.Where(s => s.From == known || s.To == known))
            {
                string other = from == known ? to : from;
                if (seen.Add(other) && Volumes.Contains(other))
                {
                    pending.Enqueue(other);
                    if ((other == to && began > newest) || await HasServedAsync(other, isLater: other == to).ConfigureAwait(false))
                    {
                        return other;
                    }
                }
            }
        }

        return null;

        // The storage of a kept volume runs too, so an earlier one counts only if it has committed again.
        async Task<bool> HasServedAsync(string other, bool isLater) =>
            (isLater || await SuccessorAsync(other, cancellation).ConfigureAwait(false) is null)
            && (await ArchiveEnd.ReadAsync(Open(other), cancellation).ConfigureAwait(false)).RanUntil > newest;
    }

    /// <summary>When a volume's newest archived transaction ended; null: it is not known.</summary>
    internal async Task<DateTimeOffset?> NewestTransactionAsync(string volume, CancellationToken cancellation) =>
        NewestTransaction(await EndAsync(volume, cancellation).ConfigureAwait(false));

    private static DateTimeOffset? NewestTransaction(RestorePoint? end) =>
        end is { Time: not 0 and var time } ? TransactionTime.ToMoment(time) : null;

    private async Task<RestorePoint?> EndAsync(string volume, CancellationToken cancellation)
    {
        try
        {
            return await new RestorePlanner(Open(volume)).EndAsync(cancellation).ConfigureAwait(false);
        }
        catch (ArchiveException)
        {
            // The error is reported when a user names this volume.
            return null;
        }
    }
}
