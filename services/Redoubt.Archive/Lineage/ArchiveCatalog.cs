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

    /// <summary>
    /// Finds the volume that has replaced a volume. Returns null if there is none, or if the replaced volume is in use again.
    /// </summary>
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

        // A replaced branch takes no commits once its reset is decided, so it cannot be in use again.
        if (newest is null || newest.Record.IsOfReset())
        {
            return newest;
        }

        var end = await EndAsync(volume, cancellation).ConfigureAwait(false);

        // A transaction after the successor began means that the volume is in use again. The exception is a volume that ends exactly at the
        // fork: an archive that was started after the switch reports its start as the time of its newest transaction.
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
    /// Finds the volumes that a cluster of this name may have used last, newest first. Only volumes with a base backup count. There are
    /// several if clusters of that name have run at the same time. A volume whose lineage record cannot be read counts too, because its
    /// encryption key may have been lost with the cluster.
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

        // The best candidate is the newest volume that nothing has replaced. Another is added if it was still running after that one began,
        // or if that one's beginning is unknown.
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

    /// <summary>
    /// Checks that the end of a volume without a successor is its cluster's last state. Returns the reason for doubt, or null.
    /// </summary>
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
    /// Checks that the archive of a volume's parent leads up to the fork. Returns the reason for doubt, or null. If the parent's disks were
    /// put back, storage has refused to continue its archive. That archive stops before the fork, and has other WAL at the same LSNs.
    /// </summary>
    internal async Task<string?> DoubtOfParentAsync(string volume, CancellationToken cancellation)
    {
        if (await RecordAsync(volume, cancellation).ConfigureAwait(false) is not { Parent: { } parent, ForkTime: { } forked } record)
        {
            return null;
        }

        var end = await ArchiveEnd.ReadAsync(Open(parent), cancellation).ConfigureAwait(false);

        // An upgrade forks at the parent's very end, so the LSNs must be equal. For a restore, the archive need only reach the fork's time.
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

        // A breadth-first search visits the volumes that are linked to this one by replacements, in either direction. It returns one that
        // began, or was in use, after the given volume's last transaction.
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

        // A replaced volume's storage keeps running, so having run proves nothing. It counts only if it has committed again, in which case
        // it has no successor.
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
