using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Wire;

/// <summary>The body of BackendKeyData and of CancelRequest: a process id and a secret. Keys compare in constant time.</summary>
internal sealed class CancelKey : IEquatable<CancelKey>
{
    private const int ShortSecretBytes = 4;
    private const int LongSecretBytes = 32;
    private const int MaxSecretBytes = 256;
    private readonly byte[] _bytes;

    private CancelKey(byte[] bytes) => _bytes = bytes;

    public int ProcessId => BinaryPrimitives.ReadInt32BigEndian(_bytes);

    /// <summary>Reads a key; null when its length is invalid.</summary>
    public static CancelKey? Parse(ReadOnlySpan<byte> body) =>
        body.Length - sizeof(int) is >= ShortSecretBytes and <= MaxSecretBytes ? new CancelKey(body.ToArray()) : null;

    /// <summary>Makes a key with a random secret, whose length depends on the protocol version.</summary>
    public static CancelKey Create(int processId, int protocol)
    {
        int secretBytes = protocol >= RequestCodes.Protocol32 ? LongSecretBytes : ShortSecretBytes;
        byte[] bytes = RandomNumberGenerator.GetBytes(sizeof(int) + secretBytes);
        BinaryPrimitives.WriteInt32BigEndian(bytes, processId);
        return new CancelKey(bytes);
    }

    public byte[] ToBackendKeyData() => new MessageBuilder('K').Bytes(_bytes).ToArray();

    /// <summary>Sends a cancel request and waits until the server closes the connection, which is its only answer. Best effort.</summary>
    public async Task SendAsync(IPEndPoint server, int requestCode, bool tls)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(5));
        try
        {
            using var connection = await Connections.OpenAsync(server, tls, timeout.Token);
            await connection.WriteAsync(new MessageBuilder().Int32(requestCode).Bytes(_bytes).ToArray(), timeout.Token);
            _ = await connection.Stream.ReadAsync(new byte[1], timeout.Token);
        }
        catch (Exception e) when (Connections.IsBroken(e) || e is OperationCanceledException or RefusedException)
        {
            // Errors are ignored, because the protocol never tells a client whether its request arrived.
        }
    }

    public bool Equals(CancelKey? other) => other is not null && CryptographicOperations.FixedTimeEquals(_bytes, other._bytes);

    public override bool Equals(object? obj) => Equals(obj as CancelKey);

    public override int GetHashCode() => ProcessId;
}
