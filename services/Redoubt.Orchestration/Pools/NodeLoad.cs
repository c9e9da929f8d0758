using Redoubt.Protocol.V1;

namespace Redoubt.Orchestration.Pools;

/// <summary>Sums the space that a pool node has promised: to the tenants in its answer, and to copies placed on it since.</summary>
internal sealed class NodeLoad
{
    /// <summary>The least weight of a copy, so that empty databases spread by their number.</summary>
    private const long LeastWeight = 1L << 30;

    private readonly Dictionary<string, long> _promises;
    private long _promised;

    public NodeLoad(PoolMember node)
    {
        Node = node;
        Room = (long)node.Status.TotalBytes;
        _promises = new(node.Status.Tenants.Count);
        foreach (var tenant in node.Status.Tenants)
        {
            Add(tenant.Id.Volume, (int)tenant.Index, Promise(tenant));
        }
    }

    public PoolMember Node { get; }

    /// <summary>Bytes that are left when the counted moves have ended; negative under overcommit.</summary>
    public long Room { get; private set; }

    /// <summary>The number of the node's copies with index 0, which is the copy that archives its volume.</summary>
    public int Archivers { get; private set; }

    public static long Promise(TenantStatus tenant) => (long)Math.Max(tenant.QuotaBytes, tenant.UsedBytes);

    public static long Weight(long promise) => Math.Max(promise, LeastWeight);

    public bool Has(string volume) => _promises.ContainsKey(volume);

    public long PromisedBeside(string volume) => _promised - _promises.GetValueOrDefault(volume);

    /// <summary>A copy that the node has already counts once, with the larger size: it is small while it is rebuilt.</summary>
    public void Add(string volume, int index, long promise)
    {
        bool isKnown = _promises.TryGetValue(volume, out long before);
        long now = _promises[volume] = Math.Max(before, promise);
        _promised += now - before;
        Room -= Weight(now) - (isKnown ? Weight(before) : 0);
        Archivers += !isKnown && index == 0 ? 1 : 0;
    }

    /// <summary>Adds the space of a copy that is moving away to <see cref="Room"/>. Its promise stays, because the move may fail.</summary>
    public void Leave(string volume) => Room += _promises.TryGetValue(volume, out long promise) ? Weight(promise) : 0;
}
