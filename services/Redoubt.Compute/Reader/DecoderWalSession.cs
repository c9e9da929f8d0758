using System.Buffers.Binary;
using System.Net.Sockets;
using Redoubt.Compute.Replica;
using Redoubt.Wal;

namespace Redoubt.Compute.Reader;

/// <summary>Answers a backend's requests for the volume's WAL (pgshim's decoder.c) from storage. Ascending ones are fast.</summary>
/// <param name="socket">The backend's connection.</param>
/// <param name="control">Version, timeline and system.</param>
/// <param name="restart">The slot's restart LSN: storage need not have the WAL before it, and no decoder looks at that.</param>
/// <param name="follow">Storage's durable WAL from a position on.</param>
/// <param name="timeoutMs">How long a request waits for storage.</param>
/// <param name="logger">Told when one fails.</param>
internal sealed class DecoderWalSession(
    Socket socket, ControlState control, Lsn restart, Func<Lsn, LogTail> follow, int timeoutMs, ILogger logger) : IDisposable
{
    private const int Most = 256 << 10; // decoder.c
    private const int Header = sizeof(int);
    private const int PauseMs = 100;

    /// <summary>After so long without a request the decoder reads its own files, or waits for its client: storage is let go.</summary>
    private static readonly TimeSpan KeepTail = TimeSpan.FromSeconds(1);

    /// <summary>The answer's header, then the WAL from <see cref="_start"/> on.</summary>
    private readonly byte[] _answer = new byte[Header + Most];
    private Lsn _start;
    private int _length;
    private LogTail? _tail;
    private LogImage? _image;

    private Lsn End => _start + (ulong)_length;

    /// <summary>Serves until the backend has gone.</summary>
    public void Run(CancellationToken stop)
    {
        using var stream = new NetworkStream(socket);
        byte[] request = new byte[sizeof(ulong)];
        while (true)
        {
            if (_tail is not null && !socket.Poll(KeepTail, SelectMode.SelectRead))
            {
                Forget();
            }

            stream.ReadExactly(request);
            var at = new Lsn(BinaryPrimitives.ReadUInt64LittleEndian(request));
            try
            {
                Fill(at, stop);
            }
            catch (Exception e) when (e is OutdatedReplicaException or TimeoutException)
            {
                logger.DecoderLacksWal(at, e.Message);
                Forget();
            }

            BinaryPrimitives.WriteInt32LittleEndian(_answer, _length);
            stream.Write(_answer, 0, Header + _length);
        }
    }

    public void Dispose() => Forget();

    private void Forget()
    {
        _tail?.Dispose();
        (_tail, _image, _length) = (null, null, 0);
    }

    /// <summary>Makes the answer begin with the page of a position, and reach beyond the position.</summary>
    private void Fill(Lsn at, CancellationToken stop)
    {
        Lsn page = WalAddress.PageStart(at);
        if (_tail is not null && page >= _start && page <= End)
        {
            int passed = (int)(page - _start);
            _answer.AsSpan(Header + passed, _length - passed).CopyTo(_answer.AsSpan(Header));
            (_start, _length) = (page, _length - passed);
        }
        else
        {
            Forget();
            (_start, _image) = (page, new LogImage(control.Version, control.Timeline, control.SystemIdentifier, page));
            if (page < WalAddress.PageStart(restart))
            {
                // PostgreSQL checks the header of a file's first page before it reads another page of that file.
                _image.FillTo(page == WalAddress.SegmentStart(restart)
                    ? page + WalAddress.PageSize
                    : throw new OutdatedReplicaException($"its slot needs the WAL only from {restart} on"));
                Take();
                return;
            }

            _tail = follow(page > restart ? page : restart);
        }

        for (long deadline = Environment.TickCount64 + timeoutMs; ; stop.ThrowIfCancellationRequested())
        {
            while (Take() && _tail.TryTake(out var entry))
            {
                _image!.Add(entry.Start, entry.End, entry.Body);
            }

            if (End > at)
            {
                return;
            }

            _tail.Receive(Environment.TickCount64 < deadline ? PauseMs : throw new TimeoutException("no copy has sent it in time"));
        }
    }

    /// <summary>Moves bytes from the image into the answer; false when that is full.</summary>
    private bool Take()
    {
        while (Most - _length >= 2 * WalAddress.PageSize)
        {
            var bytes = _image!.Take(Most - _length);
            if (bytes.IsEmpty)
            {
                return true;
            }

            bytes.Span.CopyTo(_answer.AsSpan(Header + _length));
            _length += bytes.Length;
        }

        return false;
    }
}
