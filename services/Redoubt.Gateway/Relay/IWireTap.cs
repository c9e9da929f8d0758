namespace Redoubt.Gateway.Relay;

/// <summary>Takes the place of the socket under a TLS stream once the relay reads and writes that socket itself.</summary>
internal interface IWireTap
{
    ValueTask<int> ReadAsync(Memory<byte> buffer);

    void Write(ReadOnlySpan<byte> bytes);
}
