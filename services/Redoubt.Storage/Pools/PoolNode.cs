using System.Collections.Concurrent;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Nodes;
using Redoubt.Storage.Tenants;

namespace Redoubt.Storage.Pools;

/// <summary>A node of a storage pool. It runs the tenants of its stored orders without anybody's help (docs/decisions/0279).</summary>
internal sealed class PoolNode
{
    private readonly ConcurrentDictionary<string, TenantSlot> _slots = new(StringComparer.Ordinal);
    private readonly PoolOptions _options;
    private readonly StorageNode _node;
    private readonly TenantTable _tenants;
    private readonly OrderStore _orders;
    private Task _starting = Task.CompletedTask;

    /// <exception cref="Processes.ConfigurationException">The data directory is not this node's, or the key is not its own.</exception>
    public PoolNode(PoolOptions options, StorageNode node, TenantTable tenants)
    {
        (_options, _node, _tenants) = (options, node, tenants);
        _orders = new OrderStore(options, node.Logger);
        foreach (var id in _orders.Folders.List())
        {
            if (!SlotOf(id).TryLoad(id))
            {
                node.Logger.FolderLeft(_orders.Folders.Of(id), "the node has another copy of that volume");
            }
        }
    }

    /// <summary>Resumes the stored tenants. Call it once the ports listen.</summary>
    public void Start(string endpoint, string http)
    {
        _node.Logger.NodeStarted(_options.Name, _options.Pool, _slots.Count, endpoint, http);
        _starting = Task.WhenAll(_slots.Values.Select(slot => slot.ResumeAsync()).Append(Task.Run(_orders.EmptyTombstones)));
    }

    /// <summary>Closes all tenants. Their orders stay in force.</summary>
    public Task StopAsync() => Task.WhenAll(_slots.Values.Select(slot => slot.CloseAsync()).Append(_starting));

    public TenantSlot SlotOf(TenantId? id) => TenantFolders.IsValid(id) && id!.Volume != _options.Pool
        ? _slots.GetOrAdd(id.Volume, volume => new TenantSlot(_tenants, _orders, new TenantFiles(_options, volume)))
        : throw Refusal.Malformed.ToException("a tenant is named by the UUIDs of its volume and its placement, in lower case");

    /// <param name="volume">The volume whose tenant is listed, or empty for all tenants.</param>
    public NodeStatus Describe(string volume)
    {
        var room = _node.Space.Room;
        var listed = _slots.Where(each => volume.Length == 0 || each.Key == volume).Select(each => each.Value.Status);
        return new NodeStatus
        {
            Name = _options.Name,
            Pid = (uint)Environment.ProcessId,
            TotalBytes = (ulong)room.Total,
            FreeBytes = (ulong)room.Free,
            DiskMessage = room.Message,
            Tenants = { listed.Where(tenant => tenant.Phase != TenantPhase.Absent) },
        };
    }
}
