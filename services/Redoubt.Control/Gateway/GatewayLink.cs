using System.Buffers.Binary;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Redoubt.Control.Gateway;

/// <summary>
/// A connection from a primary's agent to a gateway, after mutual TLS. Each message is a 32-bit big-endian length and that much JSON.
/// Unknown members are ignored, and an unknown kind reads as a plain <see cref="LinkMessage"/>, so releases can be mixed.
/// </summary>
/// <param name="stream">Disposed with the link.</param>
public sealed partial class GatewayLink(Stream stream) : IDisposable
{
    /// <summary>The longest message, in bytes.</summary>
    public const int MaxLength = 64 << 20;

    private readonly SemaphoreSlim _sending = new(1);

    /// <summary>Sends a message. Any number of threads may call it.</summary>
    /// <exception cref="IOException">The connection is broken.</exception>
    public async Task SendAsync(LinkMessage message, CancellationToken cancellation)
    {
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(message, LinkJson.Default.LinkMessage);
        byte[] frame = new byte[sizeof(int) + json.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, json.Length);
        json.CopyTo(frame, sizeof(int));
        await _sending.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await stream.WriteAsync(frame, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _sending.Release();
        }
    }

    /// <summary>Receives the next message; null when the peer has closed the link. One thread at a time may call it.</summary>
    /// <exception cref="IOException">The connection is broken, or the peer sent something that is not a message.</exception>
    public async Task<LinkMessage?> ReceiveAsync(CancellationToken cancellation)
    {
        byte[] header = new byte[sizeof(int)];
        if (await stream.ReadAtLeastAsync(header, header.Length, false, cancellation).ConfigureAwait(false) < header.Length)
        {
            return null;
        }

        int length = BinaryPrimitives.ReadInt32BigEndian(header);
        if (length is <= 0 or > MaxLength)
        {
            throw new IOException($"the peer announces a message of {length} bytes");
        }

        byte[] json = new byte[length];
        await stream.ReadExactlyAsync(json, cancellation).ConfigureAwait(false);
        try
        {
            return JsonSerializer.Deserialize(json, LinkJson.Default.LinkMessage)
                ?? throw new IOException("the peer sent an empty message");
        }
        catch (JsonException e)
        {
            throw new IOException($"the peer sent a malformed message: {e.Message}", e);
        }
    }

    public void Dispose() => stream.Dispose();

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true)]
    [JsonSerializable(typeof(LinkMessage))]
    private sealed partial class LinkJson : JsonSerializerContext;
}
