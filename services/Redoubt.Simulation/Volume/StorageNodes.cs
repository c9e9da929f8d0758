using Redoubt.Simulation.Volume.Restores;

namespace Redoubt.Simulation.Volume;

/// <summary>All storage processes there ever were, by address.</summary>
/// <param name="configured">Who holds the copies, as whoever starts is told: what was learned of addresses is forgotten with a process.</param>
internal sealed class StorageNodes(StorageNode[] configured)
{
    /// <summary>The volume id of the root.</summary>
    public const string Root = "volume";

    private readonly List<StorageNode> _all = [];

    /// <summary>They run the catalog, and host branches.</summary>
    public bool HaveBranches { get; init; }

    /// <summary>Their layout of pages changes.</summary>
    public bool HaveShards { get; init; }

    /// <summary>Their disks are so full that they keep WAL for two holders only.</summary>
    public bool AreTight { get; init; }

    /// <summary>Null: the root begins empty.</summary>
    public RootRestore? Restore { get; set; }

    /// <summary>By volume id, of the branches whose creation was answered.</summary>
    public Dictionary<string, Truth> Truths { get; } = [];

    /// <summary>Gets a broken promise.</summary>
    public required Action<string> Violated { get; init; }

    /// <summary>Of the schedule.</summary>
    public Probes Probes { get; } = new();

    public IReadOnlyList<StorageNode> All => _all;

    public IReadOnlyList<StorageNode> Configured => configured;

    /// <summary>Takes one in. Its number on the network is its place here.</summary>
    public void Add(StorageNode node) => _all.Add(node);

    /// <summary>In a pool, a node's address leads to its latest tenant.</summary>
    public StorageNode At(string address) => _all.FindLast(n => n.Address == address)!;
}
