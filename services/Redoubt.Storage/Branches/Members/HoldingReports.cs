using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Branches.Members;

/// <summary>Reports what this copy holds of each snapshot and branch, without opening any (docs/decisions/0227).</summary>
internal static class HoldingReports
{
    public static IEnumerable<HoldingReport> Of(GroupBranches[] groups, BranchCatalog catalog)
    {
        foreach (var pin in groups[0].Root.Pins.All.Where(pin => pin.HoldsData()))
        {
            if (!pin.IsOfBranch())
            {
                yield return new HoldingReport(HoldingKinds.Snapshot, pin.Id, pin.Name, new Lsn(pin.At).ToString())
                {
                    LacksPin = !Array.TrueForAll(groups, group => group.Root.Pins.KeepsVersionsOf(pin.Id, pin.At)),
                };
            }
            else if (pin.Branch?.Stage == BranchStage.Confirmed && catalog.Find(pin.Id) is { } entry)
            {
                ulong at = pin.IsOverArchive() ? entry.PinnedAt : pin.At;
                var parts = Array.ConvertAll(groups, group => Look(group, entry));
                yield return new HoldingReport(HoldingKinds.Branch, pin.Id, entry.Name, new Lsn(at).ToString())
                {
                    LacksPin = !Array.TrueForAll(groups, group => group.HasPinOf(entry)),
                    Parent = catalog.Find(entry.Parent)?.Volume,
                    IsHidden = entry.IsHidden,
                    IsBackedUp = entry.Backup.IsOn,
                    IsRepairing = !Array.TrueForAll(parts, part => part.IsSound && !(entry.IsFromArchive && part.State is null)),
                    Store = StoreOf(parts.Select(part => part.State), entry, Array.Exists(groups, group => group.HasWriter(entry.Volume))),
                };
            }
        }
    }

    private static (bool IsSound, BranchState? State) Look(GroupBranches group, BranchEntry entry)
    {
        using var frozen = group.Freeze();
        return (group.VoiceIn(entry).Votes && group.StateOf(entry.Volume).Sound, group.KnownStateOf(entry.Volume));
    }

    private static BranchStoreReport? StoreOf(IEnumerable<BranchState?> states, BranchEntry entry, bool hasWriter)
    {
        var (shards, start, end, durable) = (Partitions.All, 0L, 0L, 0L);
        foreach (var state in states)
        {
            if (state is null)
            {
                return null;
            }

            shards &= Partitions.AllBut(state.AbsentPartitions);
            start += AfterPin(state.LogStart);
            end += AfterPin(state.Scl);
            durable += AfterPin(state.GroupVdl);
        }

        return new BranchStoreReport(shards.ShardNumbers(), start, end, durable, hasWriter);

        long AfterPin(ulong lsn) => (long)(Math.Max(lsn, entry.PinnedAt) - entry.PinnedAt);
    }
}
