using System.Numerics;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;

namespace Redoubt.Simulation.Volume;

/// <summary>
/// Checks after every event that any tolerated loss of disks leaves a survivor with each shard's flushed pages, and survivors with all
/// acknowledged WAL after them. It reads the disks, and uses none of the production rules.
/// </summary>
internal sealed class ShardWatch(StorageNodes processes, Issuer issuer, Truth truth)
{
    private const int Copies = 6;
    private readonly Dictionary<int, Partitions> _held = [];
    private readonly ulong[] _reach = new ulong[Copies];
    private readonly string?[] _firstDisks = new string?[Copies];

    /// <exception cref="SimulationException">Some tolerated loss would lose a commit.</exception>
    public void Look()
    {
        var (end, epoch) = truth.Durable(0);
        if (end < VdlRecovery.FirstRecord)
        {
            return;
        }

        var disks = new DiskPages[Copies];
        int lost = 0, complete = 0;
        for (int copy = 0; copy < Copies; copy++)
        {
            var node = processes.All.LastOrDefault(n => n.DiskIds[0] == issuer.Newest!.Members[copy].Disks[0]);
            if (node is not { IsDamaged: false, Disk.IsDead: var isDead } || (isDead && node.IsUp) || node.Pages is not { } pages)
            {
                lost |= 1 << copy;
                continue;
            }

            // Peers may have removed WAL before a replaced disk joined. That disk's own WAL then counts, if it is of the present history.
            bool isReplaced = node.DiskIds[0] != (_firstDisks[copy] ??= node.DiskIds[0]);
            var (scl, truncation) = node.Holding(0);
            disks[copy] = pages;
            _reach[copy] = Math.Max(pages.Flushed, isReplaced && truncation >= epoch && pages.LogStart <= pages.Flushed ? scl : 0);
            complete |= scl >= end && truncation >= epoch ? 1 << copy : 0;
            Note(node, pages.Held);
        }

        for (int more = 0; more < 1 << Copies; more++)
        {
            if ((more & lost) == 0 && IsTolerated(more | lost))
            {
                Require(disks, ~(more | lost), complete);
            }
        }
    }

    private static bool Has(int copies, int copy) => (copies >> copy & 1) != 0;

    /// <summary>Any two disks, or a zone and one more. Without space, the third holder of a shard is not counted on.</summary>
    private bool IsTolerated(int lost)
    {
        int count = BitOperations.PopCount((uint)lost);
        bool hasWholeZone = (lost & (lost >> 1) & 0b010101) != 0;
        return processes.AreTight ? count <= 1 : count <= 2 || (count == 3 && hasWholeZone);
    }

    private void Require(DiskPages[] disks, int survivors, int complete)
    {
        ulong logStart = ulong.MaxValue;
        for (int copy = 0; copy < Copies; copy++)
        {
            logStart = Has(survivors & complete, copy) ? Math.Min(logStart, disks[copy].LogStart) : logStart;
        }

        foreach (var shard in Partitions.Shards)
        {
            bool isSafe = false;
            for (int copy = 0; copy < Copies; copy++)
            {
                bool holds = Has(survivors, copy) && disks[copy].Held.Covers(shard);
                isSafe |= holds && _reach[copy] >= logStart;
                processes.Probes.Reach(Goal.HolderLeftBehind, holds && disks[copy].Flushed < logStart && logStart < ulong.MaxValue);
            }

            // Whether any survivor has all acknowledged WAL is checked by DurabilityWatch.
            if (!isSafe && logStart < ulong.MaxValue)
            {
                var all = disks.Select(
                    (d, i) => $"{i}{(Has(survivors, i) ? "" : " (lost)")}: {d.Held} to {d.Flushed:X}, WAL from {d.LogStart:X}");
                throw new SimulationException($"{shard} would be lost; the complete WAL begins at {logStart:X}: {string.Join("; ", all)}");
            }
        }
    }

    private void Note(StorageNode node, Partitions held)
    {
        var before = _held.GetValueOrDefault(node.Number, held);
        processes.Probes.Reach(Goal.ShardDropped, !held.Covers(before));
        processes.Probes.Reach(Goal.ShardsMerged, held == Partitions.All && before.ShardNumbers().Length == 1);
        _held[node.Number] = held;
    }
}
