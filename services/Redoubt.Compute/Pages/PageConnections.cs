using System.Collections.Concurrent;
using System.Net.Sockets;
using Redoubt.Compute.Volume;

namespace Redoubt.Compute.Pages;

/// <summary>Page streams to segments that wait for their next request.</summary>
public sealed class PageConnections : IDisposable
{
    private readonly ConcurrentDictionary<(StorageProcess Process, int Group), ConnectionPool> _pools = [];
    private volatile bool _disposed;

    /// <summary>A connection that owes nothing: one that waits, or a new one.</summary>
    /// <exception cref="SocketException">The process does not answer.</exception>
    public PageConnection Rent(GrpcSegment segment, ulong epoch) => PoolOf(segment).Rent(segment.Run) ?? new PageConnection(segment, epoch);

    /// <summary>Gives back a connection that is not broken.</summary>
    public void Return(GrpcSegment segment, PageConnection connection)
    {
        PoolOf(segment).Return(connection);
        if (_disposed)
        {
            Dispose();
        }
    }

    /// <summary>Whether a connection to a segment waits.</summary>
    internal bool Has(GrpcSegment segment) => !PoolOf(segment).IsEmpty;

    /// <summary>Moves those that wait into a new pool.</summary>
    internal PageConnections Take()
    {
        var taken = new PageConnections();
        foreach (var (segment, pool) in _pools)
        {
            pool.TakeAll().ForEach(taken._pools.GetOrAdd(segment, static _ => new()).Return);
        }

        return taken;
    }

    /// <summary>Closes those that wait; those in use are closed when they come back.</summary>
    public void Dispose()
    {
        _disposed = true;
        foreach (var pool in _pools.Values)
        {
            pool.TakeAll().ForEach(connection => connection.Dispose());
        }
    }

    private ConnectionPool PoolOf(GrpcSegment segment) => _pools.GetOrAdd((segment.Process, segment.Group), static _ => new());
}
