using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>Tracks which partitions of the pages are assigned to this copy, and which it really holds (docs/decisions/0175).</summary>
internal sealed class LedgerShards(SegmentContext context, LedgerState shared, LedgerMembership members)
{
    /// <summary>Looks at the page store without a lock; null: the ledger has none.</summary>
    public Func<OpenPages?>? PeekPages { get; set; }

    /// <summary>The lock of the folder <c>rebuild</c>, held by whoever copies a store into it.</summary>
    public SemaphoreSlim RebuildFolder { get; } = new(1);

    /// <summary>Why this copy does not hold its assigned partitions yet; null: nothing is in the way.</summary>
    public string? PartitionProblem { get; set; }

    /// <summary>True while this copy fetches a peer's store to get the versions of pins that it lacks.</summary>
    public bool IsRegainingPins { get; set; }

    /// <summary>In a root: returns why its branches cannot give up a shard yet, or null.</summary>
    public Func<Partitions, CancellationToken, Task<string?>>? AskBranches { get; set; }

    public Partitions Assigned => members.Configuration.AssignedTo(context.Options.Index);

    /// <summary>The partitions that the store holds. While no store is open, a copy of a divided volume claims none.</summary>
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
