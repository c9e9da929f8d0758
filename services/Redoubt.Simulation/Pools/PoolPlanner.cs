using Redoubt.Control.Status;
using Redoubt.Orchestration.Pools;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Simulation.Volume;

namespace Redoubt.Simulation.Pools;

/// <summary>
/// The simulated operator of a pool. It carries out what the production <see cref="MoveOrder"/> and <see cref="NodeRoll"/> decide, and
/// checks each decision against the processes. A volume's id is its index in the list.
/// </summary>
internal sealed class PoolPlanner(PoolMachine[] machines, List<Schedule> volumes, Random random)
{
    private readonly List<(GrantedMove Granted, Task Ended)> _moves = [];

    /// <summary>What the pool waited for at the last plan; null if nothing was left to do.</summary>
    public string? WaitsFor { get; private set; }

    /// <summary>A node's processes, including successors and copies that have left and are not deleted yet.</summary>
    public List<(Schedule Volume, StorageNode Process)> TenantsOf(PoolMachine machine) =>
        [.. volumes.SelectMany(v => v.Processes.All.Where(p => p.Address == machine.Address && !p.IsRetired).Select(p => (v, p)))];

    public List<PoolMember> Members() =>
    [
        .. machines.Where(machine => !machine.IsDraining).Select(machine => new PoolMember(machine.Address, machine.Zone, new NodeStatus
        {
            Tenants = { TenantsOf(machine).Select(tenant => new TenantStatus { Id = new() { Volume = IdOf(tenant.Volume) } }) },
        })),
    ];

    /// <exception cref="SimulationException">A decision breaks a rule of pools.</exception>
    public void Plan()
    {
        _moves.RemoveAll(move => move.Ended.IsCompletedSuccessfully);
        var wanted = volumes.SelectMany(v => v.Nodes.Where(copy => At(copy.Address).IsDraining).Select(copy => MoveOf(v, copy))).ToList();

        // A node that has been drained is put back into service, so that copies can return to it.
        foreach (var machine in machines.Where(m => m.IsDraining && TenantsOf(m) is [] && !wanted.Exists(move => move.From == m.Address)))
        {
            (machine.IsDraining, machine.IsLost) = (false, false);
        }

        new MoveOrder(Members(), overcommit: 1).Next(wanted, _moves.ConvertAll(move => move.Granted)).ForEach(Start);
        WaitsFor = Roll() ?? _moves.Select(move => move.Granted.Move).Concat(wanted).FirstOrDefault()?.ToString();
    }

    private static bool IsComplete(StorageNode copy) =>
        copy is { IsUp: true, Disk.IsDead: false } && copy.Groups.All(group => group.Ledger.State().State == SegmentStates.Complete);

    private static IEnumerable<NodeRoll.Copy> CopiesOf(Schedule volume) => volume.Nodes.Union(volume.Processes.All.Where(p => !p.IsRetired))
        .Select(copy => new NodeRoll.Copy(copy.Index, copy.Address, IsComplete(copy)));

    private static void Require(bool holds, string broken) => _ = holds ? 0 : throw new SimulationException(broken);

    private PoolMachine At(string address) => machines.Single(machine => machine.Address == address);

    private string IdOf(Schedule volume) => $"{volumes.IndexOf(volume)}";

    private WantedMove MoveOf(Schedule volume, StorageNode copy) => new(
        IdOf(volume), copy.Index, copy.Address, At(copy.Address).Zone,
        Spare: volume.Nodes.Count(IsComplete) - VolumeShape.ForCopies(volume.Nodes.Count).WriteQuorum, IsSourceLost: !IsComplete(copy));

    private void Start(GrantedMove granted)
    {
        var (volume, to) = (volumes.Single(each => IdOf(each) == granted.Move.Volume), At(granted.To));
        var old = volume.Nodes[granted.Move.Copy];
        string move = $"copy {old.Index} of volume {IdOf(volume)} moves to {to.Address}";
        Require(volume.IsStill, $"{move} during another move");
        Require(TenantsOf(to).TrueForAll(tenant => tenant.Volume != volume), $"{move}, which has a copy");
        Require(to.Zone == At(old.Address).Zone, $"{move} in another zone");
        Require(
            volume.Nodes.Count(other => other != old && other.IsUp) >= VolumeShape.ForCopies(volume.Nodes.Count).WriteQuorum,
            $"{move} without a write quorum of the others");

        // The schedule may wipe either disk of a move, and knows of damage that no status shows yet.
        if (volume.MayDamage(old))
        {
            var (probes, before) = (volume.Processes.Probes, volume.Processes.All.LastOrDefault(p => p.Address == to.Address));
            probes.Reach(before?.Index == old.Index ? Goal.CopyReturned : Goal.AddressTakenOver, before is not null);
            probes.Reach(Goal.LostNodeDrained, old.IsRetired);
            probes.Reach(Goal.MovesTogether, _moves.Count > 0);
            var deletedAfter = TimeSpan.FromMilliseconds(random.Next(random.Next(4) == 0 ? 4000 : 300));
            if (random.Next(4) == 0)
            {
                volume.Issuer.LoseRecord();
            }

            _moves.Add((granted, volume.ReplaceAsync(old, deletedAfter, to.Address)));
        }
    }

    /// <returns>What it waits for.</returns>
    private string? Roll()
    {
        if (!Array.Exists(machines, machine => machine.IsOutdated))
        {
            return null;
        }

        var step = NodeRoll.Next(
            [.. machines.Select(machine => new NodeRoll.Node(machine.Address, machine.IsOutdated, IsUp: !machine.IsLost))],
            volumes.ConvertAll(volume => new NodeRoll.Volume($"volume {IdOf(volume)}", [.. CopiesOf(volume)], IsMoving: !volume.IsStill)));
        if (step.Restart is { } address)
        {
            At(address).IsOutdated = false;
            foreach (var (volume, process) in TenantsOf(At(address)))
            {
                Require(
                    volume.IsStill && volume.Nodes.All(other => other == process || other.IsUp),
                    $"{address} restarts while another copy of volume {IdOf(volume)} is down or moves");
                volume.Processes.Probes.Reach(Goal.NodeRolled);
                volume.Inject(Schedule.CleanRestart, process);
            }
        }

        return step.WaitsFor ?? step.Restart;
    }
}
