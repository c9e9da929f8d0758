using Redoubt.Simulation.Volume;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Simulation.Branches;

/// <summary>
/// A fault that lets one step of a branch's creation reach only a minority. The first copy that stores the step is cut off from the
/// network, possibly for longer than the reapers wait, and the process that handles the request crashes.
/// </summary>
internal sealed class Ambush(World world, CatalogClient client)
{
    private const int LongestAbsenceMs = 5000;

    private static readonly Func<BranchData, bool>[] Steps =
    [
        branch => branch.MayBeKept,
        branch => branch.Stage == BranchStage.Confirmed,
        branch => branch.Ballot.Number > 0,
    ];

    private readonly List<(string Volume, Func<BranchData, bool> Step)> _armed = [];

    public void Disarm() => _armed.Clear();

    /// <summary>Arms the fault for one of the two steps of a request, and in half of the cases for the ballot too.</summary>
    public void Arm(string volume)
    {
        _armed.Add((volume, Steps[world.Random.Next(2)]));
        if (world.Random.Next(2) == 0)
        {
            _armed.Add((volume, Steps[^1]));
        }
    }

    /// <summary>Injects the fault once an armed step is stored. Called after every event.</summary>
    public void Look()
    {
        for (int i = _armed.Count - 1; i >= 0; i--)
        {
            var (volume, step) = _armed[i];
            var first = world.Processes.Configured.FirstOrDefault(n => n.Branches?.Catalog.View.PinOf(volume)?.Branch is { } b && step(b));
            if (first is not null)
            {
                _armed.RemoveAt(i);
                Strike(first, client.LastAsked!);
            }
        }
    }

    private void Strike(StorageNode holder, StorageNode issuer)
    {
        world.Say($"storage-{holder.Index} leaves with a step of the catalog, and storage-{issuer.Index} dies");
        CutOff(holder, world.Random.Next(LongestAbsenceMs));
        if (issuer != holder)
        {
            CutOff(issuer, world.Network.DelayMs);
        }

        if (issuer is { IsUp: true, Disk.IsDead: false })
        {
            issuer.Crash(power: false);
            issuer.Start();
        }
    }

    private void CutOff(StorageNode node, int ms)
    {
        world.Network.CutOff(node.Number, true);
        world.Time.After(TimeSpan.FromMilliseconds(ms), () => world.Network.CutOff(node.Number, false));
    }
}
