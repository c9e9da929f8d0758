using System.Buffers;
using Redoubt.Gateway.Relay;

namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>What all pools of a gateway share. On the loop only.</summary>
internal sealed class PoolResources(EventLoop loop, GatewayOptions options, GatewayMetrics metrics)
{
    private const int MaxKeptBytes = 1 << 20;

    private ArrayBufferWriter<byte> _buffer = new();

    public EventLoop Loop => loop;

    /// <summary>How long a session waits for a ready primary.</summary>
    public long WaitTimeoutMs => (long)options.WaitTimeout.TotalMilliseconds;

    public StatementCatalog Catalog { get; } = new();

    /// <summary>A scratch buffer of the size of the loop's buffers.</summary>
    public byte[] Spare { get; } = new byte[loop.Received.Length];

    public GatewayMetrics Metrics => metrics;

    /// <summary>An empty buffer, valid until the next call.</summary>
    public ArrayBufferWriter<byte> TakeBuffer()
    {
        _buffer = _buffer.Capacity > MaxKeptBytes ? new() : _buffer;
        _buffer.ResetWrittenCount();
        return _buffer;
    }
}
