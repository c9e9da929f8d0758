using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Processes;
using Redoubt.Protocol.Configurations;

namespace Redoubt.Orchestration.Storage;

/// <summary>Works out from the copies' reports where the pages of a six-copy volume are (docs/decisions/0175).</summary>
internal sealed class PagePlacement
{
    private readonly IReadOnlyList<Copy> _copies;

    /// <summary>By shard, the copies that the newest configuration assigns it to.</summary>
    private readonly IReadOnlyList<IReadOnlyList<int>> _holders;

    private PagePlacement(IReadOnlyList<Copy> copies, IReadOnlyList<IReadOnlyList<int>> holders) => (_copies, _holders) = (copies, holders);

    /// <summary>True when some copy should hold, or holds, less than all pages.</summary>
    public bool IsDivided => Shards.Any(shard => _holders[shard].Count < _copies.Count)
        || _copies.Any(c => c.Shards is { IsIntact: true } report && report.Held.Count < _holders.Count);

    public bool AllAnswer => _copies.All(c => c.Segment is not null);

    /// <summary>The lowest number of serving copies in any shard. A copy that is being restored counts: its source has the pages.</summary>
    public int FewestServing => Shards.Min(shard => _copies.Count(c => c.Serves(shard)));

    /// <summary>Which shard of a divided volume has fewer than three holders, and what follows from it; null: none.</summary>
    public string? Shortage
    {
        get
        {
            if (!IsDivided || FewestServing >= PageLayouts.Holders)
            {
                return null;
            }

            int fewest = FewestServing, shard = Shards.First(s => _copies.Count(c => c.Serves(s)) == fewest);
            var lacking = _holders[shard].Select(index => _copies[index]).Where(c => !c.Serves(shard));
            string what = AssignsOneShard ? "the pages have" : $"shard {shard} has";
            string who = string.Join("; ", lacking.GroupBy(c => c.Trouble, c => c.Name).Select(g => $"{string.Join(", ", g)}: {g.Key}"));
            return fewest == 0 ? $"{what} no current holder, so reads fail ({who})"
                : $"{what} {Plural.Of(fewest, "current holder")} of {PageLayouts.Holders} ({who})";
        }
    }

    private IEnumerable<int> Shards => Enumerable.Range(0, _holders.Count);

    private bool AssignsOneShard => _holders[0].SequenceEqual(_holders[1]);

    /// <summary>The layout that the newest configuration assigns, or null if that configuration is a step between two layouts.</summary>
    private PageLayout? Assigned => _holders switch
    {
        _ when _holders.All(h => h.Count == _copies.Count) => PageLayout.Full,
        _ when _holders.Any(h => h.Count != PageLayouts.Holders) => null,
        _ when AssignsOneShard => PageLayout.ThreeCopies,
        _ => _holders[0].Intersect(_holders[1]).Any() ? null : PageLayout.TwoShards,
    };

    /// <summary>The most redundant layout whose copies all have their pages, as far as their reports tell.</summary>
    private PageLayout InForce => this switch
    {
        { IsDivided: false } => PageLayout.Full,
        _ when _holders[0].Intersect(_holders[1]).Count(HasBothShards) >= PageLayouts.Holders => PageLayout.ThreeCopies,
        _ => PageLayout.TwoShards,
    };

    /// <param name="copies">All, by index.</param>
    /// <returns>Null: the volume cannot be divided, or no copy says what it holds.</returns>
    public static PagePlacement? Of(IReadOnlyList<Copy> copies) =>
        copies.Where(c => c.Shards is not null).MaxBy(c => c.Segment!.Generation) is { } newest
            ? new(copies, newest.Shards!.Holders)
            : null;

    /// <summary>True when a shard is assigned to a copy, or the copy still serves it.</summary>
    public bool MayHold(int copy, int shard) => _holders[shard].Contains(copy) || _copies[copy].Serves(shard);

    /// <summary>True when a copy holds no shard that has fewer than so many other holders which serve it.</summary>
    public bool CanSpare(int copy, int others = PageLayouts.Holders - 1) => !IsDivided
        || Shards.Where(shard => MayHold(copy, shard))
            .All(shard => _copies.Index().Count(other => other.Index != copy && other.Item.Serves(shard)) >= others);

    /// <summary>True when a segment only copies pages for a change of the layout, and no shard lacks a holder.</summary>
    public bool IsChanging(SegmentReport? segment) => segment?.Shards is { IsCopying: true } && Shortage is null;

    /// <param name="wanted">The layout that the spec asks for.</param>
    /// <param name="hold">What keeps the issuer from beginning a change; null: nothing.</param>
    /// <returns>Null: every copy holds every page, as wanted.</returns>
    public PageLayoutStatus? Describe(PageLayout wanted, string? hold = null)
    {
        if (wanted == PageLayout.Full && !IsDivided)
        {
            return null;
        }

        var inForce = InForce;
        bool isChanging = Assigned != wanted || inForce != wanted
            || _copies.Any(c => c.Shards is { IsIntact: true } own && (own.HasLeftovers || own.Held.Except(own.Assigned).Any()));
        string? change = isChanging ? $"changing to {wanted.Describe()}: {hold ?? Awaited()}" : null;
        int current = Shards.Min(shard => _copies.Count(c => c.Serves(shard) && c.HasEverything(shard) && c.Segment!.Hydrating is null));
        string?[] parts = [$"{inForce.Describe()}, {Plural.Of(current, "current holder")}", change, ZoneWarning()];
        return new PageLayoutStatus
        {
            PageCopies = inForce == PageLayout.Full ? _copies.Count : PageLayouts.Holders,
            PageShards = inForce == PageLayout.TwoShards ? 2 : 1,
            CurrentHolders = current,
            Change = change,
            Message = string.Join("; ", parts.OfType<string>()),
        };
    }

    private bool HasBothShards(int index) =>
        (AssignsOneShard && Assigned != PageLayout.Full) || _copies[index].Shards is not { Held.Count: < 2 };

    private string Awaited() => _copies switch
    {
        _ when _copies.FirstOrDefault(c => c.Shards is not { IsIntact: true }) is { } broken =>
            $"waits for {broken.Name}: {broken.Trouble}",
        _ when _copies.FirstOrDefault(c => c.Shards!.Problem is not null) is { } busy => $"{busy.Name}: {busy.Shards!.Problem}",
        _ when _copies.FirstOrDefault(c => !c.Shards!.Held.SequenceEqual(c.Shards.Assigned)) is { } next =>
            $"{next.Name} changes its pages",
        _ when _copies.FirstOrDefault(c => c.Shards!.HasLeftovers) is { } shedding =>
            $"{shedding.Name} deletes pages that it has given up",
        _ when _copies.FirstOrDefault(c => c.LacksBranches) is { } lacking => $"waits for the branches of {lacking.Name}",
        _ => "waits for the next configuration",
    };

    private string? ZoneWarning() => !IsDivided
        || (_copies.All(c => c.Zone is [_, ..]) && _copies.CountBy(c => c.Zone!).All(zone => zone.Value <= 2)
            && _holders.All(holders => holders.DistinctBy(index => _copies[index].Zone).Count() >= PageLayouts.Holders))
        ? null
        : "the copies are not in three zones of two, so the loss of a zone and one more disk can lose pages";

    /// <param name="Zone">Null: unknown.</param>
    /// <param name="Segment">Null: it does not answer.</param>
    /// <param name="LacksBranches">It has yet to get a branch or a snapshot.</param>
    public sealed record Copy(string Name, string? Zone, SegmentReport? Segment, bool LacksBranches = false)
    {
        /// <summary>Whether it has a shard of every branch and snapshot that is not lost.</summary>
        public required Func<int, bool> HasEverything { get; init; }

        public ShardsReport? Shards => Segment?.Shards;

        /// <summary>Why it does not serve what it should.</summary>
        public string Trouble => Segment switch
        {
            null => "down",
            { Message: [_, ..] message } => message,
            _ => "not complete",
        };

        public bool Serves(int shard) => Shards is { IsIntact: true } report && report.Held.Contains(shard);
    }
}
