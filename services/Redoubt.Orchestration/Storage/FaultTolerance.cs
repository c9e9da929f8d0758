using Redoubt.Control.Status;

namespace Redoubt.Orchestration.Storage;

/// <summary>The largest loss (a copy, a node or a zone) that a volume survives now, given its intact copies and their data.</summary>
/// <param name="Survives">One of <see cref="Losses"/>.</param>
/// <param name="Limit">What the next larger loss would do, as a clause; null: it survives that of a zone.</param>
internal sealed record FaultTolerance(string Survives, string? Limit)
{
    private static readonly string[] Ascending = [Losses.Nothing, Losses.Copy, Losses.Node, Losses.Zone];

    /// <summary>Returns the weakest tolerance; among equals, the first.</summary>
    public static FaultTolerance Least(IEnumerable<FaultTolerance> all) => all.MinBy(one => Array.IndexOf(Ascending, one.Survives))!;

    /// <param name="copies">All, by index.</param>
    /// <param name="hasNodes">False on one machine, whose zones are groups of processes.</param>
    public static FaultTolerance Of(IReadOnlyList<Place> copies, bool hasNodes, int writeQuorum, IReadOnlyList<Holding> holdings)
    {
        int[] intact = [.. Enumerable.Range(0, copies.Count).Where(index => copies[index].Counts)];
        if (intact.Length < writeQuorum)
        {
            return new(Losses.Nothing, "it has no write quorum");
        }

        if (Harm("copy", index => copies[index].Name) is { } ofCopy)
        {
            return new(Losses.Nothing, ofCopy);
        }

        if (hasNodes && Harm("node", index => copies[index].Node) is { } ofNode)
        {
            return new(Losses.Copy, ofNode);
        }

        return Harm("zone", index => copies[index].Zone) is { } ofZone
            ? new(hasNodes ? Losses.Node : Losses.Copy, ofZone)
            : new(Losses.Zone, null);

        string? Harm(string kind, Func<int, string?> domainOf)
        {
            foreach (var lost in intact.GroupBy(domainOf).OrderByDescending(domain => domain.Count()))
            {
                if (lost.Key is null)
                {
                    return $"the {kind} of {copies[lost.First()].Name} is unknown";
                }

                int left = intact.Length - lost.Count();
                if (left < writeQuorum)
                {
                    return $"the loss of {kind} {lost.Key} leaves {left} of the {writeQuorum} copies that a commit needs";
                }

                if (holdings.FirstOrDefault(h => h.Current.Any(shard => shard.Length > 0 && shard.All(lost.Contains))) is { } holding)
                {
                    return $"{kind} {lost.Key} has the last holder of {holding.Title}";
                }

                var others = intact.Except(lost).Select(index => copies[index].Name).ToList();
                if (holdings.FirstOrDefault(h => h is { Kind: HoldingKinds.Branch, IsLost: false }
                    && others.Except(h.Lacking).Count() < writeQuorum) is { } branch)
                {
                    return $"the loss of {kind} {lost.Key} leaves {branch.Title} no write quorum";
                }
            }

            return null;
        }
    }

    /// <summary>Where a copy is, and whether it is intact and takes commits. Null is an unknown node or zone.</summary>
    public sealed record Place(string Name, string? Node, string? Zone, bool Counts);
}
