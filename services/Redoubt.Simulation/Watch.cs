using Redoubt.Simulation.Volume;
using Redoubt.Storage.Segments;

namespace Redoubt.Simulation;

/// <summary>Looks at every open copy of a volume after every event.</summary>
internal sealed class Watch(StorageNodes processes, DurabilityWatch durability, Truth truth, string volume = StorageNodes.Root)
{
    private const ulong FirstRecord = 0x1000000;
    private readonly Dictionary<(int Node, int Group), Seen> _seen = [];

    /// <summary>Positions do not go back, and nobody knows more than is true.</summary>
    /// <exception cref="SimulationException">One does.</exception>
    public void Look()
    {
        durability.Look();
        foreach (var node in processes.All)
        {
            foreach (var group in node.Disk is { IsDead: false } ? node.CopiesOf(volume) : [])
            {
                // Its history may have been undone.
                if (node.WasPutBack && (group.Ledger.Members.IsUnchecked || group.Ledger.Members.IsAbandoned))
                {
                    continue;
                }

                int disks = node.Disks + (volume == StorageNodes.Root ? 0 : node.BranchDisk.FoldersLost);
                var (epoch, scl, applied, vdl, horizon) = group.Ledger.Positions();
                _seen.TryGetValue((node.Number, group.Group), out var before);
                ulong cut = group.Ledger.Epochs.TruncationEpoch;

                // It is told no higher than what is applied, which a crash takes back.
                ulong highest = before.Disks == disks && before.Horizon >= FirstRecord ? Math.Max(before.Horizon, horizon) : horizon;
                if (horizon < Math.Min(highest, applied))
                {
                    throw new SimulationException($"storage-{node.Index} group {group.Group} had the horizon {highest:X} and has {horizon:X}");
                }

                if (before == new Seen(group, disks, epoch, cut, scl, applied, vdl, highest, before.IsDamaged))
                {
                    continue;
                }

                bool wasDamaged = before.IsDamaged || node.MayLack(volume);
                if (before.Disks == disks)
                {
                    string? wrong =
                        !wasDamaged && scl < before.Scl && before.Scl >= FirstRecord && scl < LowestCut(group, before.CutEpoch)
                            ? $"went back from {before.Scl:X} to {scl:X}, and no truncation says so"
                        : epoch < before.Epoch ? $"obeyed epoch {before.Epoch} and obeys {epoch}"
                        : before.Life == group && vdl < before.Vdl && before.Vdl >= FirstRecord ? $"knew the VDL {before.Vdl:X} and says {vdl:X}"
                        : vdl > truth.End && vdl >= FirstRecord && !truth.Pinned.Contains(vdl) ? $"says the VDL is {vdl:X}; up to {truth.End:X} it is"
                        : applied > truth.End && applied >= FirstRecord && applied > truth.Pinned.Max ? $"has applied {applied:X}; durable is {truth.End:X}"
                        : null;
                    if (wrong is not null)
                    {
                        throw new SimulationException($"storage-{node.Index} {volume} group {group.Group} {wrong}");
                    }
                }

                _seen[(node.Number, group.Group)] = new Seen(group, disks, epoch, cut, scl, applied, vdl, highest, node.MayLack(volume));
            }
        }
    }

    /// <summary>A copy that was damaged may count again.</summary>
    public void LookWhetherWhole(StorageNode node)
    {
        if (!node.IsUp)
        {
            return;
        }

        foreach (var group in node.Groups)
        {
            if (WhatIsWrong(group) is not null || !group.ScrubAll())
            {
                return;
            }
        }

        node.IsDamaged = false;
    }

    /// <summary>The first copy that is not whole, and why; null: all are.</summary>
    public string? WhatIsNotWhole()
    {
        foreach (var node in processes.Configured)
        {
            if (!node.IsUp || node.Disk!.IsDead)
            {
                return $"storage-{node.Index} is down";
            }

            if (node.IsDamaged)
            {
                return $"storage-{node.Index} has bad bytes in its files still, or lacks what its lost disk had";
            }

            if (node.CopiesOf(volume).Count == 0)
            {
                return $"storage-{node.Index} does not have {volume} open";
            }

            foreach (var group in node.CopiesOf(volume))
            {
                if ((WhatIsWrong(group) ?? WhatDiffers(group)) is { } wrong)
                {
                    return $"storage-{node.Index} {volume} group {group.Group}: {wrong}";
                }
            }
        }

        return null;
    }

    private static ulong LowestCut(GroupCopy group, ulong knownEpoch) =>
        group.Ledger.State().Truncations.Where(t => t.Epoch > knownEpoch).Select(t => t.GroupEnd).DefaultIfEmpty(ulong.MaxValue).Min();

    private string? WhatIsWrong(GroupCopy group)
    {
        var state = group.Ledger.State();
        return !state.Joined ? $"does not count ({state.State}: {state.Message})"
            : state.Scl < truth.GroupEnd(group.Group) ? $"is complete to {state.Scl:X}; acknowledged is {truth.GroupEnd(group.Group):X}"
            : group.Ledger.Status.Need() != PeerNeed.None ? $"still needs {group.Ledger.Status.Need()}"
            : group.Ledger.Shards.LacksPartitions ? $"lacks pages ({state.Message})"
            : null;
    }

    private string? WhatDiffers(GroupCopy group)
    {
        ulong end = truth.GroupEnd(group.Group);
        if (group.Pages.Applied < end)
        {
            return $"has applied {group.Pages.Applied:X} of {end:X}: {group.Ledger.Positions()}, need {group.Ledger.Status.Need()}, {group.Ledger.State()}";
        }

        if (group.Ledger.Shards.HasPartitionWork)
        {
            return $"holds {group.Ledger.Shards.Pages} and not {group.Ledger.Shards.Assigned}: {group.Ledger.Shards.PartitionProblem}";
        }

        foreach (int page in group.Pages.HeldCells)
        {
            long value = group.Pages.Value(page, end), expected = truth.Value(group.Group, page, end);
            if (value != expected)
            {
                return $"has page {page} as {value:X} at {end:X}, it is {expected:X}";
            }
        }

        var log = truth.Records(group.Group).ToDictionary(r => r.End);
        foreach (var (_, _, row) in group.Records(group.Ledger.Chain.LogStart))
        {
            if (row.End <= end && row.End >= FirstRecord && (!log.TryGetValue(row.End, out var record) || record.Row != row))
            {
                return $"has a record {row} in its log that nobody was told of";
            }
        }

        return null;
    }

    private readonly record struct Seen(GroupCopy? Life, int Disks, ulong Epoch, ulong CutEpoch, ulong Scl, ulong Applied, ulong Vdl, ulong Horizon, bool IsDamaged);
}
