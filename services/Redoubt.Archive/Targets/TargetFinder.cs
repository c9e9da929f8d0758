using Redoubt.Archive.Lineage;
using Redoubt.Wal;

namespace Redoubt.Archive.Targets;

/// <summary>
/// Finds a recovery target for the command line and for the operator: under the volume that is named, or under an earlier volume of the
/// same cluster. It never settles for another point: if the archive cannot prove the target, it throws.
/// </summary>
/// <param name="notice">Receives messages for the user.</param>
public sealed class TargetFinder(ArchiveCatalog catalog, Action<string> notice)
{
    /// <summary>The longest time that a working archive takes to store a transaction or a due heartbeat, in all groups.</summary>
    private static readonly TimeSpan ArchiveDelay = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>How the user can accept a base backup that may mix two histories. Null means that it is already accepted.</summary>
    public string? ConsentBy { get; init; }

    /// <summary>The user has not named the volume, so a time at which the cluster may have had another one is refused.</summary>
    public bool IsVolumeImplied { get; init; }

    /// <summary>Finds the restore point for a target. The point's base backup names the volume that has it.</summary>
    /// <exception cref="ArchiveException">The archive does not hold the target.</exception>
    public async Task<RestorePoint> FindAsync(string volume, RecoveryTarget target, CancellationToken cancellation)
    {
        if (target is RecoveryTarget.AtTime future && future.Time > DateTimeOffset.UtcNow)
        {
            throw new ArchiveException($"{Show(future.Time)} is in the future");
        }

        string holder = volume;
        HashSet<string> seen = [volume];
        while (await EarlierAsync(holder, target, cancellation).ConfigureAwait(false) is { } earlier && seen.Add(earlier))
        {
            if (target is RecoveryTarget.AtTime wanted)
            {
                await RequireBeforeSwitchAsync(earlier, holder, wanted.Time, cancellation).ConfigureAwait(false);
            }
            else if (await catalog.DoubtOfParentAsync(holder, cancellation).ConfigureAwait(false) is { } doubt)
            {
                throw new ArchiveException($"that LSN is of the earlier volume {earlier}, but {doubt}; name that volume to restore it");
            }

            holder = earlier;
        }

        bool isReset = holder != volume && (await catalog.RecordAsync(volume, cancellation).ConfigureAwait(false))?.IsOfReset() == true;
        bool isUpgrade = holder != volume
            && await catalog.SuccessorAsync(holder, cancellation).ConfigureAwait(false) is { IsUpgrade: true };
        var (change, whose) = (isReset, isUpgrade) switch
        {
            (true, _) => ("a reset", "branch"),
            (_, true) => ("a major upgrade", "cluster"),
            _ => ("an in-place restore", "cluster"),
        };
        var archive = catalog.Open(holder);
        var planner = new RestorePlanner(archive);
        try
        {
            var point = await (target switch
            {
                RecoveryTarget.AtTime at => AtTimeAsync(archive, at.Time, cancellation),
                RecoveryTarget.AtLsn at => planner.AtLsnAsync(at.Lsn, cancellation),
                RecoveryTarget.Standby => planner.AtCheckpointAsync(cancellation),
                _ => planner.EndAsync(cancellation),
            }).ConfigureAwait(false);
            await RequireLastPieceAsync(archive, point, cancellation).ConfigureAwait(false);
            if (target is RecoveryTarget.AtTime asked && (IsVolumeImplied || holder != volume))
            {
                await RequireInUseAsync(point, asked.Time, cancellation).ConfigureAwait(false);
            }

            point = point with { Warning = await JudgeBaseAsync(archive, point.Base, cancellation).ConfigureAwait(false) };
            if (holder != volume)
            {
                notice($"That is before {change}; it is found under the {whose}'s earlier volume {holder}.");
            }

            return point;
        }
        catch (ArchiveException e) when (holder != volume)
        {
            throw new ArchiveException($"that is before {change}, and under the {whose}'s earlier volume {holder} {e.Message}");
        }
    }

    /// <returns>The warning, if the base backup may mix two histories.</returns>
    private async Task<string?> JudgeBaseAsync(VolumeArchive archive, BaseManifest manifest, CancellationToken cancellation)
    {
        var trust = new ArchiveTrust(archive, new ArchiveAudit(archive));
        if (!await trust.MayBeMixedAsync(manifest.At, manifest.Groups, cancellation).ConfigureAwait(false))
        {
            return null;
        }

        string warning = ArchiveTrust.Describe(manifest.At, manifest.At);
        if (ConsentBy is not null)
        {
            throw new ArchiveException($"{warning}; if the disks were never put back, {ConsentBy}");
        }

        notice($"Warning: {warning}.");
        return warning;
    }

    /// <summary>Reads the newest log object that is needed, because a release may have changed the key after the base backup.</summary>
    private static async Task RequireLastPieceAsync(VolumeArchive archive, RestorePoint point, CancellationToken cancellation)
    {
        if (point.At > point.Base.At)
        {
            await foreach (var piece in archive.LogAsync(0, point.At, cancellation).ConfigureAwait(false))
            {
                _ = await archive.ReadLogAsync(piece, cancellation).ConfigureAwait(false);
                return;
            }
        }
    }

    private static string Show(DateTimeOffset time) => VolumeRecord.Show(time);

    /// <summary>A time belongs to the volume that the cluster had then; an LSN to the volume that this one was forked from.</summary>
    /// <returns>Null: the target is this volume's, or no earlier one is in the store.</returns>
    private async Task<string?> EarlierAsync(string volume, RecoveryTarget target, CancellationToken cancellation)
    {
        if (target is not (RecoveryTarget.AtTime or RecoveryTarget.AtLsn)
            || await catalog.RecordAsync(volume, cancellation).ConfigureAwait(false) is not { } record)
        {
            return null;
        }

        string? parent = record.Parent;
        string?[] candidates = target switch
        {
            RecoveryTarget.AtTime at when at.Time < record.Began => [record.Replaces, at.Time <= record.ForkTime ? parent : null],
            RecoveryTarget.AtLsn at when Lsn.TryParse(record.ForkLsn, out var fork) && at.Lsn <= fork => [parent],
            _ => [],
        };
        if (candidates.FirstOrDefault(candidate => candidate is not null && catalog.Volumes.Contains(candidate)) is not { } earlier)
        {
            return null;
        }

        var archive = catalog.Open(volume);
        if (await new RestorePlanner(archive).CompleteBasesAsync(cancellation).ConfigureAwait(false) is not [var first, ..])
        {
            return earlier;
        }

        var begin = await archive.ReadBaseAsync(first, 0, cancellation).ConfigureAwait(false);
        bool isOwn = target is RecoveryTarget.AtTime time
            ? begin.Time <= TransactionTime.Of(time.Time)
            : begin.At <= ((RecoveryTarget.AtLsn)target).Lsn.Value;
        return isOwn ? null : earlier;
    }

    /// <summary>Heartbeats do not show that the cluster still had a volume: its storage may run on after the switch.</summary>
    private async Task RequireBeforeSwitchAsync(string earlier, string later, DateTimeOffset time, CancellationToken cancellation)
    {
        if (await catalog.RecordAsync(later, cancellation).ConfigureAwait(false) is not { MayHaveBegunEarlier: true } record
            || time <= record.ForkTime)
        {
            return;
        }

        var newest = await catalog.NewestTransactionAsync(earlier, cancellation).ConfigureAwait(false);
        if (newest is null || time > newest)
        {
            string until = (newest is null || record.ForkTime > newest ? record.ForkTime : newest) is { } known
                ? $"up to {Show(known)} or "
                : "";
            throw new ArchiveException(
                $"the archive does not tell whether the cluster had volume {earlier} or {later} at {Show(time)}, so transactions "
                + $"may be missing; name a time {until}after {Show(record.Began)}, or name the earlier volume");
        }
    }

    /// <summary>Refuses a time at which the volume may have been set aside. Once it is in use again, its archive hides that.</summary>
    private async Task RequireInUseAsync(RestorePoint point, DateTimeOffset time, CancellationToken cancellation)
    {
        var (volume, newest) = (point.Base.Volume, TransactionTime.ToMoment(point.Time));
        if (await catalog.AlternativeAsync(volume, newest, time, cancellation).ConfigureAwait(false) is { } other)
        {
            throw new ArchiveException(
                $"the archive does not tell whether the cluster had volume {volume} or {other} at {Show(time)}; name the volume");
        }
    }

    /// <summary>Waits while the archive is being written and is about to reach the time.</summary>
    private async Task<RestorePoint> AtTimeAsync(VolumeArchive archive, DateTimeOffset time, CancellationToken cancellation)
    {
        for (bool isFirst = true; ; isFirst = false)
        {
            var asked = DateTimeOffset.UtcNow;
            var point = await new RestorePlanner(archive).AtTimeAsync(time, cancellation).ConfigureAwait(false);
            if (!point.IsEnd)
            {
                return point;
            }

            var heartbeat = await Heartbeat.ReadAsync(archive, cancellation).ConfigureAwait(false);
            var newest = TransactionTime.ToMoment(point.Time);
            var due = heartbeat?.Time > newest ? heartbeat.Next : newest;
            bool hasStopped = heartbeat?.Time > newest && heartbeat.Next == heartbeat.Time && heartbeat.Time < time;
            if (hasStopped || asked > due + ArchiveDelay || asked > time + Heartbeat.LongestInterval + ArchiveDelay)
            {
                var known = heartbeat?.Time > newest && heartbeat.Time < time ? heartbeat.Time : newest;
                throw new ArchiveException(
                    $"the archive is known to be complete only until {Show(known)} ({new Lsn(point.At)}), so transactions "
                    + $"until {Show(time)} may be missing; name an earlier time, or none to restore all that is archived");
            }

            if (isFirst)
            {
                notice($"Waiting until the archive is complete up to {Show(time)}.");
            }

            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }
    }
}
