using Redoubt.Simulation.Machine;

namespace Redoubt.Simulation.Volume;

/// <summary>Injects the faults of <see cref="Profile.Archives"/>.</summary>
internal sealed class ArchiveFaults(SimulatedStore store, SimulatedTime time, Random random, Func<bool> areFaultsOver)
{
    private bool _hidesWriters;

    public Probes Probes { get; private set; } = new();

    /// <summary>While this is true, each copy denies to its peers that it writes the archive, so all of them write it at once.</summary>
    public bool HidesWriters => _hidesWriters && !areFaultsOver();

    public void Begin(StorageNode[] nodes, Probes probes)
    {
        Probes = probes;
        store.Speed = 20;
        store.Lateness = name => name.Split('/')[1] is "packs" or "base" or "drafts" && Strikes(Goal.LateRequest, 40)
            ? TimeSpan.FromMilliseconds(random.Next(20_000))
            : null;
        Next(nodes);
    }

    /// <summary>Whether the writer of a base backup gets a wrong page now.</summary>
    public bool SpoilsPage() => Strikes(Goal.WrongPageRead, 12);

    private bool Strikes(Goal goal, int oneIn)
    {
        bool strikes = !areFaultsOver() && random.Next(oneIn) == 0;
        Probes.Reach(goal, strikes);
        return strikes;
    }

    private void Next(StorageNode[] nodes) => time.After(TimeSpan.FromMilliseconds(random.Next(4000)), () =>
    {
        if (areFaultsOver())
        {
            return;
        }

        _hidesWriters = random.Next(4) == 0 ? !_hidesWriters : _hidesWriters;
        nodes[random.Next(nodes.Length)].Clock.Error = TimeSpan.FromDays(random.Next(3) == 0 ? random.Next(-10, 10) : 0);
        string[] packs = [.. store.Names.Where(name => name.Split('/')[1] == "packs")];
        if (packs.Length > 0 && Strikes(Goal.PackLost, 10))
        {
            store.Lose(packs[random.Next(packs.Length)]);
        }

        Next(nodes);
    });
}
