using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>The partitions that this copy should hold, and those that it does (docs/decisions/0175).</summary>
internal sealed class LedgerShards(SegmentContext context, LedgerState shared, LedgerMembership members)
{
    /// <summary>Looks at the page store without a lock; null: the ledger has none.</summary>
    public Func<OpenPages?>? PeekPages { get; set; }

    /// <summary>Held by whoever fills the folder <c>rebuild</c>.</summary>
    public SemaphoreSlim RebuildFolder { get; } = new(1);

    /// <summary>Why this copy does not hold its assigned partitions yet; null: nothing is in the way.</summary>
    public string? PartitionProblem { get; set; }

    /// <summary>True while it copies a store for the versions of pins that it lacks.</summary>
    public bool IsRegainingPins { get; set; }

    /// <summary>In a root: returns why its branches cannot give up a shard yet, or null.</summary>
    public Func<Partitions, CancellationToken, Task<string?>>? AskBranches { get; set; }

    public Partitions Assigned => members.Configuration.AssignedTo(context.Options.Index);

    /// <summary>What it holds. A store that is not open yet promises nothing.</summary>
    public OpenPages Pages =>
        PeekPages?.Invoke() ?? new OpenPages(members.Configuration.IsDivided() ? Partitions.None : Partitions.All, 0, HasLeftovers: false);

    /// <summary>True while pages that are assigned to it have to be copied.</summary>
    public bool LacksPartitions => !Pages.Held.Covers(Assigned);

    /// <summary>True while pages have to be copied, given up or deleted.</summary>
    public bool HasPartitionWork => Pages is var pages && (pages.Held != Assigned || pages.HasLeftovers);

    /// <summary>Runs a brief action while the generation and this copy's assignment can neither change nor be announced anew.</summary>
    public void WithAssignment(Action<ulong, Partitions> action)
    {
        if (context.Seat is { } branch)
        {
            branch.Root.Shards.WithAssignment(action);
            return;
        }

        using var change = shared.Changes.EnterScope();
        action(members.Generation, Assigned);
    }
}
