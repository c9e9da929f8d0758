using Redoubt.Orchestration.Pools;

namespace Redoubt.Simulation.Fleets;

/// <summary>Carries out what <see cref="MoveOrder"/> grants. A move reads from a random other copy, and shares both nodes' rates.</summary>
internal static class FleetMoves
{
    /// <summary>The bandwidth of a node in each direction: about what <c>bench repair</c> measures.</summary>
    private const double BytesPerSecond = 150e6;

    /// <summary>The time between two plans. A move also takes this long before it copies.</summary>
    private const int RoundSeconds = 5;

    /// <summary>Runs until no move is under way and no new one starts.</summary>
    /// <returns>The moves, in the order of their ends.</returns>
    public static List<Transfer> Run(Fleet fleet, Func<IEnumerable<WantedMove>> wanted, Random random)
    {
        List<Transfer> underWay = [], done = [];
        for (int second = 0, planned = -1; underWay.Count > 0 || planned < done.Count; second++)
        {
            if (second % RoundSeconds == 0 && planned < done.Count)
            {
                planned = done.Count;
                foreach (var granted in new MoveOrder(fleet.Members, overcommit: 1).Next(wanted(), underWay.ConvertAll(t => t.Granted)))
                {
                    string[] peers = [.. fleet.Volumes[granted.Move.Volume].Nodes.Where(n => n != granted.Move.From && !fleet.IsLost(n))];
                    underWay.Add(new Transfer(granted, peers[random.Next(peers.Length)], second + RoundSeconds));
                }
            }

            var copying = underWay.FindAll(transfer => transfer.CopiesFrom <= second);
            var (sent, received) = (copying.CountBy(t => t.Peer).ToDictionary(), copying.CountBy(t => t.Granted.To).ToDictionary());
            foreach (var transfer in copying)
            {
                transfer.Copied += BytesPerSecond / Math.Max(sent[transfer.Peer], received[transfer.Granted.To]);
                if (transfer.Copied >= transfer.Granted.Move.UsedBytes)
                {
                    transfer.End = TimeSpan.FromSeconds(second + 1);
                    fleet.Finish(transfer.Granted);
                    underWay.Remove(transfer);
                    done.Add(transfer);
                }
            }
        }

        return done;
    }

    /// <param name="Peer">The node that the move reads from.</param>
    /// <param name="CopiesFrom">The second of the simulation at which the move begins to copy.</param>
    internal sealed record Transfer(GrantedMove Granted, string Peer, int CopiesFrom)
    {
        public double Copied { get; set; }

        public TimeSpan End { get; set; }
    }
}
