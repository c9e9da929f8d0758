using Redoubt.Orchestration.Pools;
using Redoubt.Protocol;
using Redoubt.Simulation.Machine;

namespace Redoubt.Simulation.Pools;

/// <summary>
/// Simulates a pool from a seed: the schedules of several volumes on one clock, each with its own model and faults. Further faults hit all
/// tenants of a node, while nodes are drained and restarted. A node keeps its address, so a caller may find a copy there that has returned,
/// or another copy of the same volume.
/// </summary>
internal sealed class PoolSchedule
{
    private const int VolumeCount = 3;

    /// <summary>On average, some process parks its copies (closes their log files) once in this many events.</summary>
    private const int EventsPerParking = 200;

    private static readonly TimeSpan SettleTimeout = TimeSpan.FromSeconds(60);

    private readonly SimulatedTime _time = new();
    private readonly Random _random;
    private readonly PoolMachine[] _machines;
    private readonly PoolPlanner _planner;

    public PoolSchedule(int seed, Action<string>? trace = null)
    {
        _random = new Random(seed);
        _machines = [.. Enumerable.Range(0, _random.Next(4, 10)).Select(number => new PoolMachine(number))];
        _planner = new PoolPlanner(_machines, Volumes, _random);
        foreach (int number in Enumerable.Range(0, VolumeCount))
        {
            var shape = VolumeShape.ForCopies(number == 0 && _machines.Length > 6 ? 6 : 3, _random.Next(6) == 0 ? 2 : 1);
            var (placement, addresses) = (new Placement(_planner.Members(), overcommit: 1), new List<string>());
            for (int copy = 0; copy < shape.Copies; copy++)
            {
                addresses.Add(placement.Choose($"{number}", PoolMachine.ZoneOf(number + copy), 0, addresses)!);
            }

            Action<string>? own = trace is null ? null : line => trace($"volume {number} {line}");
            Volumes.Add(new Schedule(_random.Next(), own, shape, Profile.Pools, _time, addresses));
        }
    }

    public List<Schedule> Volumes { get; } = [];

    private bool AreFaultsOver => _time.Now >= Profile.Pools.Faults;

    /// <returns>The first promise that was broken, or null.</returns>
    public string? Run()
    {
        Volumes.ForEach(volume => volume.BeginFaults());
        NextFault(everyMs: _random.Next(200, 1500));
        Plan();
        try
        {
            for (var left = Volumes.ToList(); left.Count > 0 && Volumes.TrueForAll(volume => volume.Violation is null) && _time.Step();)
            {
                ParkByChance();
                Volumes.ForEach(volume => volume.CheckEvent());
                left.RemoveAll(volume => AreFaultsOver && _planner.WaitsFor is null && volume.IsOver());
            }
        }
        catch (SimulationException e)
        {
            return e.Message;
        }

        int broken = Volumes.FindIndex(volume => volume.Violation is not null);
        return broken < 0 ? null : $"volume {broken}: {Volumes[broken].Violation}";
    }

    /// <summary>A real copy must be idle, but any call may arrive between that check and the parking.</summary>
    private void ParkByChance()
    {
        if (AreFaultsOver || _random.Next(EventsPerParking) != 0)
        {
            return;
        }

        var processes = Volumes[_random.Next(VolumeCount)].Processes;
        processes.All[_random.Next(processes.All.Count)].Do(group =>
        {
            group.Park();
            processes.Probes.Reach(Goal.ParkedUnderWriter, group.Ledger.Log.IsParked && group.Ledger.Appends.HasWriter);
        });
    }

    private void Plan()
    {
        _planner.Plan();
        if (_time.Now > Profile.Pools.Faults + SettleTimeout && _planner.WaitsFor is { } what)
        {
            throw new SimulationException($"{SettleTimeout.TotalSeconds} s after faults ended, the pool waits for {what}");
        }

        _time.After(TimeSpan.FromMilliseconds(_random.Next(50, 300)), Plan);
    }

    private void NextFault(int everyMs) => _time.After(TimeSpan.FromMilliseconds(_random.Next(2 * everyMs)), () =>
    {
        if (!AreFaultsOver)
        {
            int any = _random.Next(_machines.Length);

            // Half of the faults hit the first zone, which is the largest, so that its copies move several times.
            Inject(_machines[_random.Next(2) == 0 ? any : any - (any % PoolMachine.Zones)]);
            _planner.Plan();
            NextFault(everyMs);
        }
    });

    private void Inject(PoolMachine machine)
    {
        var tenants = _planner.TenantsOf(machine);
        bool mayDamage = tenants.TrueForAll(tenant => tenant.Volume.MayDamage(tenant.Process));
        switch (_random.Next(12))
        {
            case < 5 when CanBeEmptied(machine):
                machine.IsDraining = true;
                break;
            case 5 when CanBeEmptied(machine) && mayDamage && tenants.TrueForAll(t => t.Volume is { IsStill: true, Acknowledged: > 0 }):
                (machine.IsDraining, machine.IsLost) = (true, true);
                foreach (var (_, process) in tenants)
                {
                    process.Wipe();
                    process.IsRetired = true;
                }

                break;
            case 6 when _random.Next(3) == 0:
                Array.ForEach(_machines, each => each.IsOutdated = true);
                break;
            default:
                int kind = _random.GetItems(mayDamage ? [.. Schedule.Outages, .. Schedule.DiskLosses] : Schedule.Outages, 1)[0];
                tenants.ForEach(tenant => tenant.Volume.Inject(kind, tenant.Process));
                break;
        }
    }

    private bool CanBeEmptied(PoolMachine machine) =>
        _machines.Count(other => other != machine && other.Zone == machine.Zone && !other.IsDraining)
        >= Volumes.Max(volume => volume.Nodes.Count) / PoolMachine.Zones;
}
