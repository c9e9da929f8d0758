namespace Redoubt.Simulation.Fleets;

/// <summary>Prints the figures of docs/operating/sizing.md for a large pool. Each event meets the same new pool.</summary>
internal static class FleetStudy
{
    private const int Nodes = 100, Volumes = 10_000;

    public static void Run(int seed)
    {
        var placed = new Fleet(Nodes, Volumes, new Random(seed));
        long bytes = placed.Volumes.Values.Sum(volume => volume.Bytes * volume.Nodes.Length);
        Console.WriteLine($"Simulated with seed {seed}: {Volumes} volumes on {Nodes} nodes, {bytes / Nodes / Fleet.GiB} GiB a node.");
        PrintBalance(placed);
        Study("One node is lost", fleet => fleet.Lose(["node-0"]));
        Study("Five nodes of a zone are lost", fleet => fleet.Lose(Enumerable.Range(0, 5).Select(i => $"node-{3 * i}")));
        Study("Two nodes of two zones are lost", fleet => fleet.Lose(["node-0", "node-1"]));
        Study("Eleven nodes are added", fleet => fleet.AddNodes(11));

        void Study(string title, Action<Fleet> happen)
        {
            var random = new Random(seed);
            var fleet = new Fleet(Nodes, Volumes, random);
            happen(fleet);
            var moves = FleetMoves.Run(fleet, fleet.Repairs.Any() ? () => fleet.Repairs : () => fleet.Evening, random);
            Console.WriteLine($"{title}: {moves.Count} moves of {moves.Sum(move => move.Granted.Move.UsedBytes) / Fleet.GiB} GiB, "
                + $"from {moves.DistinctBy(move => move.Peer).Count()} nodes onto {moves.DistinctBy(move => move.Granted.To).Count()}; "
                + $"{fleet.Repairs.DistinctBy(move => move.Volume).Count()} volumes cannot move.");
            PrintTimes("all", moves);
            PrintTimes("without a spare copy", moves.FindAll(move => move.Granted.Move.Spare == 0));
            PrintBalance(fleet);
        }
    }

    private static void PrintTimes(string which, List<FleetMoves.Transfer> moves)
    {
        if (moves.Count > 0)
        {
            Console.WriteLine($"  {which}: half done after {Minutes(50)}, 99% after {Minutes(99)}, the last after {Minutes(100)}; "
                + $"the largest has {moves.Max(move => move.Granted.Move.UsedBytes) / Fleet.GiB} GiB");
        }

        string Minutes(int percent) => FormattableString.Invariant($"{moves[(moves.Count - 1) * percent / 100].End.TotalMinutes:0.0} min");
    }

    private static void PrintBalance(Fleet fleet)
    {
        Console.WriteLine($"  a node has, of its zone's mean: quotas {Range(fleet.Spread(tenant => tenant.QuotaBytes))}, "
            + $"data {Range(fleet.Spread(tenant => tenant.UsedBytes))}, copies {Range(fleet.Spread(_ => 1))}, "
            + $"archivers {Range(fleet.Spread(tenant => tenant.Index == 0 ? 1 : 0))}");

        static string Range((double Least, double Most) spread) => $"{100 * spread.Least:0} to {100 * spread.Most:0}%";
    }
}
