using Redoubt.Archive.Bases;
using Redoubt.Archive.Stores;
using Redoubt.Wal;

namespace Redoubt.Archive;

/// <summary>
/// Deletes what no point within the retention needs, in two steps. Base backups are first retired (<see cref="Retirement"/>), so that no
/// new restore begins with them. Their objects are deleted after <see cref="Grace"/>, unless an <see cref="ArchiveLease"/> holds them.
/// Neither step passes a snapshot or a branch (<see cref="Pinned"/>).
/// </summary>
/// <param name="archive">Of the volume.</param>
public sealed class ArchiveRetention(VolumeArchive archive)
{
    /// <summary>For so long the objects of a retired base backup stay, for readers that cannot write a lease.</summary>
    public TimeSpan Grace { get; init; }

    /// <summary>The clock by which the grace period and leases end.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>A time that has surely come. Grace periods and leases end by it, and not by <see cref="Time"/>.</summary>
    internal DateTimeOffset? Now { get; init; }

    /// <summary>A base backup that the store dates later retires no other, whatever its writer's clock said.</summary>
    internal DateTimeOffset StoredBefore { get; init; } = DateTimeOffset.MaxValue;

    /// <summary>Gets the LSN of each lease that has expired.</summary>
    internal Action<Lsn>? LeaseExpired { get; init; }

    /// <summary>Gives the LSNs at which the volume's snapshots and branches begin. It must fail if it may have missed one.</summary>
    internal Func<CancellationToken, Task<IReadOnlyList<ulong>>> Pinned { get; init; } =
        static _ => Task.FromResult<IReadOnlyList<ulong>>([]);

    /// <summary>Retires the bases before the newest whole one that all kept moments can begin with. Deletes, of one group, the retired bases
    /// that nobody needs, the log before the oldest one that stays, and the objects of pages that no base has any more.</summary>
    /// <param name="group">Protection group.</param>
    /// <param name="oldest">Any moment from here on stays.</param>
    /// <param name="unfinished">Objects of format 3 written since then may belong to a base whose manifest is still to come.</param>
    /// <param name="cancellation">Ends it; what is deleted by then was needed by nothing.</param>
    /// <returns>Objects deleted, and the LSN below which bases are retired; 0: none is.</returns>
    public async Task<(long Objects, Lsn From)> TrimAsync(int group, DateTimeOffset oldest, DateTimeOffset unfinished, CancellationToken cancellation)
    {
        var now = Now ?? Time.GetUtcNow();
        if (await FirstKeptAsync(oldest, cancellation).ConfigureAwait(false) is { } first)
        {
            await archive.PutEmptyAsync(new Retirement(first, Time.GetUtcNow()).Name, cancellation).ConfigureAwait(false);
        }

        ulong due = 0;
        var retirements = new List<Retirement>();
        var manifests = new List<(ulong At, StoredObject Object)>();
        await foreach (var found in archive.ListAsync(BaseManifest.Folder, cancellation).ConfigureAwait(false))
        {
            if (Retirement.Parse(found.Name) is { } retirement)
            {
                retirements.Add(retirement);
                bool isOver = Grace == TimeSpan.Zero || (now - retirement.When >= Grace && now - found.Written >= Grace);
                due = isOver ? Math.Max(due, retirement.Below) : due;
            }
            else if (BaseManifest.TryParse(found.Name, out ulong at, out int of) && of == group)
            {
                manifests.Add((at, found));
            }
        }

        var from = new Lsn(retirements.Select(r => r.Below).DefaultIfEmpty().Max());
        foreach (var superseded in retirements.Where(r => r.Below < due))
        {
            await archive.DeleteAsync(superseded.Name, cancellation).ConfigureAwait(false);
        }

        // A lease below the oldest base holds nothing: what it needs is gone already.
        var leases = await LeasesAsync(now, cancellation).ConfigureAwait(false);
        ulong limit = leases.Where(lsn => manifests.Exists(m => m.At <= lsn)).Append(due).Min();
        if (KeptAt(limit) > 0)
        {
            // After the retirements are read: a branch is recorded first, and then checks that its base backup is not retired.
            limit = Math.Min(limit, await OldestPinAsync(cancellation).ConfigureAwait(false));
        }

        int kept = KeptAt(limit);
        return (kept <= 0 ? 0 : await DeleteBeforeAsync(manifests, kept, group, unfinished, cancellation).ConfigureAwait(false), from);

        int KeptAt(ulong lsn) => manifests.FindLastIndex(m => m.At <= lsn && !m.Object.IsCold);
    }

    /// <summary>The lowest of <see cref="Pinned"/> that has a base backup at or below it; the largest value if none has.</summary>
    private async Task<ulong> OldestPinAsync(CancellationToken cancellation)
    {
        var pins = await Pinned(cancellation).ConfigureAwait(false);

        // Manifests are listed by LSN.
        var first = await archive.FindAsync(BaseManifest.Folder, cancellation).ConfigureAwait(false);
        ulong reach = first is { } found && BaseManifest.TryParse(found.Name, out ulong at, out _) ? at : 0;
        return pins.Where(lsn => lsn >= reach).Append(ulong.MaxValue).Min();
    }

    /// <summary>The newest whole and confirmed base that was complete at a time, and holds no later commit; null: there is none before it.</summary>
    /// <remarks>Format 3 knows no confirmation, and its bases retire each other without one.</remarks>
    private async Task<ulong?> FirstKeptAsync(DateTimeOffset oldest, CancellationToken cancellation)
    {
        ulong? pinned = null;
        var audit = new ArchiveAudit(archive);
        var (bases, groups) = await audit.CompleteBasesAsync(cancellation).ConfigureAwait(false);
        var old = await archive.ListAsync(BaseManifest.Folder, cancellation).Where(found => found.Written <= StoredBefore)
            .Select(found => found.Name).ToHashSetAsync(null, cancellation).ConfigureAwait(false);
        foreach (ulong at in bases.Skip(1).Reverse().Where(at => old.Contains(BaseManifest.NameOf(at, 0))))
        {
            pinned ??= await OldestPinAsync(cancellation).ConfigureAwait(false);
            if (at > pinned)
            {
                continue;
            }

            if (await audit.ManifestAsync(at, 0, cancellation).ConfigureAwait(false) is { } manifest
                && manifest.Made <= oldest && manifest.Time <= TransactionTime.Of(oldest)
                && await audit.AllAsync(at, groups, m => m.IsConfirmed || !m.IsSplit, cancellation).ConfigureAwait(false)
                && await audit.IsWholeAsync(at, groups, cancellation).ConfigureAwait(false))
            {
                return at;
            }
        }

        return null;
    }

    /// <summary>LSNs of the leases that are in force. Expired ones are deleted.</summary>
    private async Task<List<ulong>> LeasesAsync(DateTimeOffset now, CancellationToken cancellation)
    {
        var held = new List<ulong>();
        await foreach (var found in archive.ListAsync(ArchiveLease.Folder, cancellation).ConfigureAwait(false))
        {
            if (LsnAndTime.Parse(found.Name, ArchiveLease.Folder) is not var (lsn, expires))
            {
                continue;
            }

            // The holder's clock may be behind.
            if (expires > now || now - found.Written < ArchiveLease.Duration)
            {
                held.Add(lsn);
            }
            else
            {
                await archive.DeleteAsync(found.Name, cancellation).ConfigureAwait(false);
                LeaseExpired?.Invoke(new Lsn(lsn));
            }
        }

        return held;
    }

    private async Task<long> DeleteBeforeAsync(
        List<(ulong At, StoredObject Object)> manifests, int kept, int group, DateTimeOffset unfinished, CancellationToken cancellation)
    {
        var start = await archive.ReadBaseAsync(manifests[kept].At, group, cancellation).ConfigureAwait(false);

        // Manifests go first: a reader that knows no retirements begins with no base that lacks one.
        long count = 0;
        foreach (var (_, manifest) in manifests[..kept])
        {
            await archive.DeleteAsync(manifest.Name, cancellation).ConfigureAwait(false);
            count++;
        }

        await foreach (var found in archive.ListAsync(LogObject.Folder(group), cancellation).ConfigureAwait(false))
        {
            if (!LogObject.TryParse(found.Name, out var piece))
            {
                continue;
            }

            if (piece.To > start.GroupEnd || (piece.To == start.GroupEnd && piece.At > start.At))
            {
                break;
            }

            await archive.DeleteAsync(piece.Name, cancellation).ConfigureAwait(false);
            count++;
        }

        return count + await new PackSweep(archive, group).RunAsync(start.At, unfinished, cancellation).ConfigureAwait(false);
    }
}
