using System.Net.Sockets;
using System.Text.Json;
using Redoubt.Control.Streams;

namespace Redoubt.Compute.Reader;

/// <summary>One connection of a change stream to its reader: a line with the order, and a line with the answer.</summary>
internal sealed class OrderConnection(Socket socket) : IDisposable
{
    private const int LongestOrder = 4096;
    private readonly NetworkStream _stream = new(socket, ownsSocket: true);

    public bool IsAnswered { get; private set; }

    /// <summary>Returns null if the stream disconnects without an order.</summary>
    /// <exception cref="OrderFailedException">The line is not a valid order.</exception>
    public async Task<ReaderOrder?> ReadAsync(CancellationToken cancellationToken)
    {
        byte[] line = new byte[LongestOrder];
        int length = 0, end;
        while ((end = Array.IndexOf(line, (byte)'\n', 0, length)) < 0)
        {
            if (length == line.Length)
            {
                throw new OrderFailedException($"an order is one line of at most {LongestOrder} bytes");
            }

            int count = await _stream.ReadAsync(line.AsMemory(length), cancellationToken).ConfigureAwait(false);
            if (count == 0)
            {
                return null;
            }

            length += count;
        }

        try
        {
            var order = JsonSerializer.Deserialize(line.AsSpan(0, end), StreamJson.Default.ReaderOrder);
            return order is { Verb: not null, Slot: not null } ? order : throw new JsonException();
        }
        catch (JsonException)
        {
            throw new OrderFailedException("an order is a JSON object with a verb and a slot");
        }
    }

    /// <summary>Completes when the stream has closed the connection, or is cancelled.</summary>
    public async Task WhenClosedAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _stream.CopyToAsync(Stream.Null, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // A broken connection and a cancellation both end the wait.
        }
    }

    /// <summary>Sends the answer. A stream that has left is noticed by <see cref="WhenClosedAsync"/>.</summary>
    public async Task AnswerAsync(ReaderAnswer answer)
    {
        IsAnswered = true;
        try
        {
            byte[] line = [.. JsonSerializer.SerializeToUtf8Bytes(answer, StreamJson.Default.ReaderAnswer), (byte)'\n'];
            await _stream.WriteAsync(line).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The change stream has disconnected.
        }
    }

    public void Dispose() => _stream.Dispose();
}
