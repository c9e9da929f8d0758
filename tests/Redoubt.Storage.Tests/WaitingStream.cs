using System.Net.Sockets;

namespace Redoubt.Storage.Tests;

/// <summary>A socket as a stream whose blocking reads go through the shared wait.</summary>
internal sealed class WaitingStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    /// <summary>How long a read waits for a byte; null: as long as any wait.</summary>
    public TimeSpan? Patience { get; set; }

    /// <remarks>In a derived class, <see cref="NetworkStream"/> sends reads into a span here too.</remarks>
    public override int Read(byte[] buffer, int offset, int count) => RawStream.Receive(Socket, buffer.AsSpan(offset, count), Patience);
}
