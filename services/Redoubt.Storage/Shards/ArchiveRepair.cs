using Redoubt.Archive;
using Redoubt.Control.Restores;
using Redoubt.Protocol;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Branches.Pages;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Shards;

/// <summary>
/// Restores partitions that no copy has from the archive of a root or a branch, with the versions of its pins and its history window
/// (docs/decisions/0226). It reads only what is proved to be of this volume's history.
/// </summary>
internal sealed class ArchiveRepair(
    SegmentContext context, SegmentLedger ledger, StoreSlot slot, PeerSet peers, Func<VolumeArchive?> findArchive)
{
    /// <summary>A read may be torn, and a pin that is given up is lost for good.</summary>
    private const int Attempts = 3;

    /// <summary>Counts the failed reads of the base backup at an LSN, or of the WAL after an LSN.</summary>
    private readonly Dictionary<(ulong At, bool IsWal), int> _failures = [];

    public bool IsPossible => findArchive() is not null;

    /// <summary>Fills an empty store up to where this copy's log begins, or further.</summary>
    /// <param name="store">An empty store. Afterwards it holds the given partitions, and no others.</param>
    /// <param name="applied">This copy's applied LSN. No later base backup is used.</param>
    /// <returns>The LSN from which the store has all versions, and a test for the older pins whose versions it has too.</returns>
    /// <exception cref="ArchiveException">The archive is not this volume's, does not reach its WAL, or has a damaged object.</exception>
    public async Task<(ulong Oldest, Predicate<SnapshotPin> Keeps)> FillAsync(
        PageStore store, Partitions partitions, ulong applied, CancellationToken cancellation)
    {
        var archive = findArchive() ?? throw new ArchiveException("the volume has no archive any more");
        var proof = new HistoryProof(context, ledger, peers, archive);
        var verdict = await proof.RunAsync([ledger], cancellation).ConfigureAwait(false);
        if (verdict != HistoryVerdict.Same)
        {
            throw new ArchiveException(proof.Explain(verdict));
        }

        var starts = await StartsAsync(archive, applied, cancellation).ConfigureAwait(false);
        var state = ledger.State();
        var pins = ledger.Pins.All.Where(pin => pin.IsInForce()).ToList();
        var plan = RepairPlan.Make(starts, pins.ConvertAll(pin => pin.At), state.Horizon, state.LogStart);
        if (plan.Count == 0)
        {
            _failures.Clear();
            throw new ArchiveException(
                $"no copy has it, and the archive has no verified base backup with all WAL up to {new Lsn(state.LogStart)}");
        }

        var fork = context.Parent?.RequirePin();
        bool Keeps(SnapshotPin pin) =>
            pin.At >= plan[^1].From.At || pin.At == fork?.At || plan.Exists(s => s.From.At <= pin.At && pin.At <= s.To);
        context.Logger.RepairingFromArchive(partitions, new Lsn(plan[0].From.At), pins.Count(pin => !Keeps(pin)));
        using var lease = new ArchiveLease(archive, context.Time) { Warn = context.Logger.ArchiveLeaseFailed }.Hold(plan[0].From.At);
        store.Held.Narrow(partitions);
        store.Held.Record();
        if (fork is not null)
        {
            BranchSeeding.WriteRows(store, context.Parent!, fork);
            BranchSeeding.Finish(store, fork);
        }

        foreach (var stretch in plan)
        {
            await ApplyAsync(store, archive, stretch, cancellation).ConfigureAwait(false);
        }

        _failures.Clear();
        return (plan[^1].From.At, Keeps);
    }

    /// <summary>Lists the base backups from which a repair can start: those that are complete and of this history alone.</summary>
    private async Task<List<RepairPlan.Start>> StartsAsync(VolumeArchive archive, ulong applied, CancellationToken cancellation)
    {
        var audit = new ArchiveAudit(archive);
        var trust = new ArchiveTrust(archive, audit);

        // Retired base backups are included. A pin may have been made after its base backup was retired, and has kept it since.
        var bases = await archive.BasesAsync(withRetired: true, cancellation).ConfigureAwait(false);
        var log = await audit.LogAsync(context.Group, cancellation).ConfigureAwait(false);
        var damaged = _failures.Where(failure => failure.Value >= Attempts).Select(failure => failure.Key).ToList();
        var starts = new List<RepairPlan.Start>();
        foreach (var (at, _) in bases.Where(b => b.At <= applied && !damaged.Contains((b.At, false))))
        {
            if (await audit.ManifestAsync(at, context.Group, cancellation).ConfigureAwait(false) is not { } manifest)
            {
                CountFailure(at, isWal: false);
                throw new ArchiveException($"the manifest of the base backup at {new Lsn(at)} cannot be read");
            }

            bool isOwn = manifest.ChainFrom is not null || (!await trust.MayBeMixedAsync(manifest, cancellation).ConfigureAwait(false)
                && await trust.IsOneHistoryFromAsync(context.Group, manifest.GroupEnd, cancellation).ConfigureAwait(false));
            if (isOwn && (await audit.LostAsync(manifest, cancellation).ConfigureAwait(false)).Count == 0)
            {
                var ends = damaged.Where(d => d.IsWal && d.At >= manifest.GroupEnd).Select(d => Math.Max(d.At, at));
                starts.Add(RepairPlan.Start.Of(manifest, ends.Append(log.Around(manifest.LogStart).At).Min()));
            }
        }

        return starts;
    }

    private async Task ApplyAsync(PageStore store, VolumeArchive archive, RepairPlan.Stretch stretch, CancellationToken cancellation)
    {
        var (at, isWal) = (stretch.From.At, false);
        try
        {
            var manifest = await archive.ReadBaseAsync(at, context.Group, cancellation).ConfigureAwait(false);
            var begin = new SnapshotPin { Id = "", Name = "", At = at, GroupEnd = manifest.GroupEnd, CreatedUnixMs = 0 };
            var pages = new ArchivedPages(archive, context.Group, new ArchivePoint("", null, at, stretch.To));
            if (store.ReadApplied() < begin.GroupEnd)
            {
                var overlay = new BaseOverlay(store, context.Options.PgVersion);
                using (var own = slot.Acquire())
                {
                    overlay.TakeCuts(own.Store, at);
                }

                await Task.Run(() => overlay.Apply(pages, begin, cancellation), cancellation).ConfigureAwait(false);
            }

            isWal = true;
            var log = new SeedingLog.Source(pages.LogEnd, pages.LogAsync);
            await SeedingLog.ApplyAsync(context.Options, context.Group, store, log, begin, new SeedingProgress(groups: 1), cancellation)
                .ConfigureAwait(false);
        }
        catch (ArchiveException e) when (!e.IsMismatch)
        {
            CountFailure(isWal ? store.ReadApplied() : at, isWal);
            throw;
        }
    }

    private void CountFailure(ulong at, bool isWal) => _failures[(at, isWal)] = _failures.GetValueOrDefault((at, isWal)) + 1;
}
