using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Simulation.Machine;
using Redoubt.Simulation.Volume;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Simulation.Branches;

/// <summary>
/// Checks what copies report about a volume's past, where branches, snapshots and point-in-time replicas begin. Unless a copy refuses, its
/// position in the group, its counters (the <see cref="ControlState"/> at that LSN) and its pages must equal the model's.
/// </summary>
internal sealed class PointCheck(World world)
{
    /// <summary>The LSNs of a copy at which mistakes are likely, and one by chance. All are durable.</summary>
    public List<ulong> Edges(GroupCopy copy, Truth truth)
    {
        ulong start = copy.Ledger.Chain.LogStart, end = Math.Min(truth.End, copy.Ledger.Positions().Vdl);
        ulong first = Math.Max(start, VdlRecovery.FirstRecord), counters = copy.Pages.Counters?.Earliest() ?? 0;
        ulong any = end > first ? first + (ulong)world.Random.NextInt64((long)(end - first)) : 0;
        ulong[] edges = [start - 1, start, start + 1, counters - 1, counters, copy.Ledger.Pins.OldestPinnable, truth.Origin, any];
        return [.. edges.Where(lsn => lsn > VdlRecovery.FirstRecord && lsn <= end).Distinct()];
    }

    /// <summary>Asks a copy at all of its edges.</summary>
    public void Probe(GroupCopy copy, Truth truth)
    {
        try
        {
            Edges(copy, truth).ForEach(lsn => Probe(copy, truth, lsn));
        }
        catch (Exception e) when (e is SegmentNotReadyException or EpochRefusedException or CrashException)
        {
            // A copy may refuse. A real client would then ask another one.
        }
    }

    /// <summary>Checks the pins from which the copies seed a new branch.</summary>
    public void CheckPins(ModelBranch branch)
    {
        foreach (var copy in world.Processes.Configured.SelectMany(node => node.CopiesOf(branch.Parent)))
        {
            if (copy.Ledger.FindPin(branch.Volume) is { DeletedUnixMs: 0 } pin && pin.At <= branch.Truth.Origin)
            {
                Compare($"the pin of {branch} in {copy.Context.Name}", copy, branch.Truth, pin.At, pin.GroupEnd, pin.Control);
            }
        }
    }

    private static ulong LastEnd(GroupCopy copy, Truth truth, ulong lsn) => truth.Records(copy.Group).LastOrDefault(r => r.End <= lsn).End;

    private static LocateLsnReply Locate(GroupCopy copy, ulong lsn, bool control) => PinMessages.Answer(
        copy.Ledger, new LocateLsnRequest { Epoch = copy.Ledger.Epoch, Lsn = lsn, Control = control }, copy.Pages.Counters);

    private void Probe(GroupCopy copy, Truth truth, ulong lsn)
    {
        ulong last = LastEnd(copy, truth, lsn), start = copy.Ledger.Chain.LogStart;
        bool isRemoved = lsn < start && copy.Ledger.PinIndex.HeldAt(lsn) is null;
        if (last == 0 || isRemoved || copy.Ledger.Scl < last || copy.Pages.Applied < Math.Max(last, start))
        {
            return;
        }

        string who = $"{copy.Context.Name} of {copy.Context.Options.Volume}";
        bool isOffered = lsn >= Math.Max(Locate(copy, lsn, control: false).Oldest, start);
        try
        {
            var reply = Locate(copy, lsn, control: true);
            Compare(who, copy, truth, lsn, reply.RecordEnd, reply.Control.Span);
        }
        catch (SegmentNotReadyException e) when (e.Reason == NotReadyReason.NotApplied)
        {
            world.Processes.Probes.Reach(Goal.CountersRefused, lsn == start);
            world.Require(!isOffered, $"{who} offers {lsn:X} as a point, and refuses it: {e.Message}");
        }

        foreach (int cell in isOffered ? copy.Pages.HeldCells : [])
        {
            long value = copy.Pages.Value(cell, lsn), expected = truth.Value(copy.Group, cell, lsn);
            world.Require(value == expected, $"{who} has page {cell} as {value:X} at {lsn:X}, it is {expected:X}");
        }
    }

    private void Compare(string who, GroupCopy copy, Truth truth, ulong lsn, ulong recordEnd, ReadOnlySpan<byte> control)
    {
        ulong last = LastEnd(copy, truth, lsn);
        ulong counted = copy.Group > 0 ? last : control.IsEmpty ? 0 : ControlState.Decode(control).Lsn.Value;
        world.Require(last == 0 || recordEnd == last, $"{who} ends at {recordEnd:X} as of {lsn:X}, where its last record ends at {last:X}");
        world.Require(counted == last, $"{who} has the counters of {counted:X} as of {lsn:X}, where its last record ends at {last:X}");
    }
}
