using System.Net.Sockets;
using System.Text.Json;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Progress;
using Redoubt.Wal;

namespace Redoubt.Streaming.Postgres;

/// <summary>
/// Sends requests to the stream's reader. A failure is a <see cref="StreamException"/>; <c>SlotLost</c> if the slot or pin is gone.
/// </summary>
/// <param name="superuser">Called with the superuser's name whenever a server starts.</param>
internal sealed class ReaderClient(StreamOptions options, Action<string> superuser)
{
    private const int LongestAnswer = 16 << 10;

    /// <summary><c>SizeOfXLogLongPHD</c>, access/xlog_internal.h. The LSNs before and behind a page's header are the same point.</summary>
    private const ulong LongestPageHeader = 40;

    /// <summary>The tries are a tenth of the poll interval apart. The reader starts at the same time as the stream.</summary>
    private const int ConnectTries = 50;

    public async Task<StorageView> InspectAsync(CancellationToken cancellation)
    {
        var answer = await AskAsync(ReaderVerbs.Inspect, null, cancellation);
        return new StorageView(answer.Volume!, Lsn.Parse(answer.Lsn), answer.SlotHeldBytes, answer.SlotLimitBytes);
    }

    /// <returns>The pin's LSN. Every record that begins before <paramref name="atLeast"/> is before it.</returns>
    public async Task<Lsn> PinAsync(Lsn atLeast, CancellationToken cancellation)
    {
        var pin = Lsn.Parse((await AskAsync(ReaderVerbs.Pin, atLeast, cancellation)).Lsn);
        return pin + LongestPageHeader >= atLeast ? pin
            : throw new InvalidOperationException($"The reader has pinned {pin}, which is before {atLeast}.");
    }

    public Task UnpinAsync(CancellationToken cancellation) => AskAsync(ReaderVerbs.Unpin, null, cancellation);

    public Task<ReaderServer> DecodeAsync(CancellationToken cancellation) => StartAsync(ReaderVerbs.Decode, null, cancellation);

    public Task<ReaderServer> SnapshotAsync(Lsn pin, CancellationToken cancellation) => StartAsync(ReaderVerbs.Snapshot, pin, cancellation);

    /// <summary>The record in storage that ends at <paramref name="pin"/>.</summary>
    public async Task<WalFingerprint> FingerprintAsync(Lsn pin, CancellationToken cancellation) =>
        FingerprintOf(await AskAsync(ReaderVerbs.Fingerprint, pin, cancellation)) ?? throw EndsBefore(pin);

    /// <summary>A record of the decoder's WAL that ends at or after <paramref name="decoded"/>.</summary>
    public async Task<WalFingerprint> FollowedAsync(Lsn decoded, CancellationToken cancellation) =>
        FingerprintOf(await AskAsync(ReaderVerbs.Followed, decoded, cancellation)) ?? throw EndsBefore(decoded);

    /// <exception cref="StreamException">The volume's history is not the position's, or storage cannot tell.</exception>
    public async Task RequireHistoryAsync(StreamPosition position, CancellationToken cancellation)
    {
        try
        {
            if (position.Fingerprint is { } known
                && FingerprintOf(await AskAsync(ReaderVerbs.Fingerprint, known.End, cancellation)) != known)
            {
                throw new StreamException(
                    StreamReasons.VolumeChanged,
                    "The cluster runs on an older copy of its volume, as from a backup of the storage disks, which lacks the WAL that the "
                    + $"stream has read up to {known.End}; {Failures.BeginAgain}.");
            }
        }
        catch (StreamException e) when (e.Reason == StreamReasons.SlotLost)
        {
            // The slot holds that record unless it is lost or beyond the position. No decoder is read then, and its start says which.
        }
    }

    private static WalFingerprint? FingerprintOf(ReaderAnswer answer) =>
        answer.Digest is { } digest ? new WalFingerprint(Lsn.Parse(answer.Lsn), digest) : null;

    private static StreamException EndsBefore(Lsn lsn) =>
        new(StreamReasons.DatabaseUnavailable, $"The WAL in storage ends before {lsn}, which the stream has just read.");

    private async Task<ReaderAnswer> AskAsync(string verb, Lsn? lsn, CancellationToken cancellation)
    {
        var (socket, answer) = await OrderAsync(verb, lsn, cancellation);
        socket.Dispose();
        return answer;
    }

    private async Task<ReaderServer> StartAsync(string verb, Lsn? lsn, CancellationToken cancellation)
    {
        var (socket, answer) = await OrderAsync(verb, lsn, cancellation);
        superuser(answer.User!);
        return new ReaderServer(socket, answer, options.Definition.Database);
    }

    private async Task<(Socket, ReaderAnswer)> OrderAsync(string verb, Lsn? lsn, CancellationToken cancellation)
    {
        Socket? socket = null;
        try
        {
            socket = await ConnectAsync(cancellation);
            var order = new ReaderOrder { Verb = verb, Slot = options.Definition.Slot, Lsn = lsn?.ToString() };
            byte[] line = [.. JsonSerializer.SerializeToUtf8Bytes(order, StreamJson.Default.ReaderOrder), (byte)'\n'];
            await socket.SendAsync(line, cancellation);
            var answer = await ReadAnswerAsync(socket, cancellation);
            if (answer.IsGone || answer.Error is not null)
            {
                string why = (answer.Error ?? "it is gone").TrimEnd('.');
                throw answer.IsGone ? Failures.SlotLost(options.Definition, why)
                    : new StreamException(StreamReasons.DatabaseUnavailable, $"The stream's reader has failed: {why}.");
            }

            var result = (socket, answer);
            socket = null;
            return result;
        }
        catch (Exception e) when (e is SocketException or IOException or JsonException)
        {
            throw new StreamException(StreamReasons.DatabaseUnavailable, $"The stream's reader does not answer: {Failures.TextOf(e)}.", e);
        }
        finally
        {
            socket?.Dispose();
        }
    }

    private async Task<Socket> ConnectAsync(CancellationToken cancellation)
    {
        for (int tries = 1; ; tries++)
        {
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            try
            {
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(options.ReaderSocket), cancellation);
                return socket;
            }
            catch (Exception e)
            {
                socket.Dispose();
                if (e is not SocketException || tries == ConnectTries)
                {
                    throw;
                }
            }

            await Task.Delay(options.PollInterval / 10, cancellation);
        }
    }

    private static async Task<ReaderAnswer> ReadAnswerAsync(Socket socket, CancellationToken cancellation)
    {
        byte[] line = new byte[LongestAnswer];
        int length = 0;
        while (length == 0 || line[length - 1] != '\n')
        {
            int read = length < line.Length ? await socket.ReceiveAsync(line.AsMemory(length), cancellation) : 0;
            if (read == 0)
            {
                throw new IOException("it has closed the connection");
            }

            length += read;
        }

        return JsonSerializer.Deserialize(line.AsSpan(0, length), StreamJson.Default.ReaderAnswer)
            ?? throw new JsonException("its answer is null");
    }
}
