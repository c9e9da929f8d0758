namespace Redoubt.Orchestration.Pools;

/// <summary>Decides which moves of a pool start now, and where to, without I/O.</summary>
/// <param name="nodes">The nodes that may receive copies.</param>
/// <param name="overcommit">As for <see cref="Placement"/>.</param>
internal sealed class MoveOrder(IReadOnlyList<PoolMember> nodes, int overcommit)
{
    /// <summary>The limit of concurrent moves onto a node. More would share its disk and delay the weakest volume's repair.</summary>
    public const int MovesPerTarget = 2;

    /// <summary>The weakest volumes first, one move a volume, and <see cref="MovesPerTarget"/> onto a node.</summary>
    /// <remarks>If none is under way and none starts, each wanted move lacks a node with room, or fails <see cref="CanFinish"/>.</remarks>
    /// <param name="wanted">It may repeat those under way.</param>
    /// <param name="underWay">Granted and not finished, whether or not their targets know of them.</param>
    public List<GrantedMove> Next(IEnumerable<WantedMove> wanted, IReadOnlyCollection<GrantedMove> underWay)
    {
        var placement = new Placement(nodes, overcommit);
        var arriving = new Dictionary<string, int>();
        HashSet<string> moving = [], busy = [];
        foreach (var move in underWay)
        {
            Count(move);
        }

        List<GrantedMove> granted = [];
        foreach (var move in wanted.Where(CanFinish).OrderBy(Rank))
        {
            if (!moving.Contains(move.Volume) && placement.Choose(move, busy) is { } target)
            {
                granted.Add(new GrantedMove(move, target));
                Count(granted[^1]);
            }
        }

        return granted;

        // Optional moves are last, and those from the fullest node first among them.
        (bool, long, bool) Rank(WantedMove move) =>
            (move.IsOptional, move.IsOptional ? placement.RoomAtSource(move) : move.Spare, !move.IsSourceLost);

        void Count(GrantedMove move)
        {
            placement.Count(move);
            moving.Add(move.Move.Volume);
            if ((arriving[move.To] = arriving.GetValueOrDefault(move.To) + 1) >= MovesPerTarget)
            {
                busy.Add(move.To);
            }
        }
    }

    /// <summary>A move needs a write quorum of the other copies. Until then it would keep its target from other volumes.</summary>
    public static bool CanFinish(WantedMove move) => move.Spare >= (move.IsSourceLost ? 0 : 1);
}
