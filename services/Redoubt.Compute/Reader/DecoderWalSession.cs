using Redoubt.Compute.Replica;
using Redoubt.Wal;

namespace Redoubt.Compute.Reader;

/// <summary>Serves a backend's WAL requests (pgshim's decoder.c) from storage. Requests in ascending order are fast.</summary>
/// <param name="restart">The slot's restart LSN. Storage need not have earlier WAL, and no decoder reads it.</param>
/// <param name="follow">Opens a stream of storage's durable WAL from a position on.</param>
/// <param name="timeoutMs">How long a request waits for storage.</param>
internal sealed class DecoderWalSession(ControlState control, Lsn restart, Func<Lsn, LogTail> follow, int timeoutMs, ILogger logger)
    : IShimWalSession
{
    private const int Most = ShimWalServer.MostAnswerBytes;
    private const int PauseMs = 100;

    /// <summary>A buffer with <see cref="_length"/> bytes of WAL from <see cref="_start"/> on.</summary>
    private readonly byte[] _answer = new byte[Most];
    private Lsn _start;
    private int _length;
    private LogTail? _tail;
    private LogImage? _image;

    /// <summary>After this long without a request the stream is closed: the decoder reads its own files, or waits for its client.</summary>
    public TimeSpan KeepFor => TimeSpan.FromSeconds(1);

    private Lsn End => _start + (ulong)_length;

    public ReadOnlySpan<byte> Read(Lsn position, CancellationToken stop)
    {
        try
        {
            Fill(position, stop);
        }
        catch (Exception e) when (e is OutdatedReplicaException or TimeoutException)
        {
            logger.DecoderLacksWal(position, e.Message);
            Forget();
        }

        return _answer.AsSpan(0, _length);
    }

    public void Forget()
    {
        _tail?.Dispose();
        _tail = null;
        _image = null;
        _length = 0;
    }

    /// <summary>Makes the buffer begin with the page of a position, and extend beyond the position.</summary>
    private void Fill(Lsn at, CancellationToken stop)
    {
        Lsn page = WalAddress.PageStart(at);
        if (_tail is not null && page >= _start && page <= End)
        {
            int passed = (int)(page - _start);
            _answer.AsSpan(passed, _length - passed).CopyTo(_answer);
            _start = page;
            _length -= passed;
        }
        else
        {
            Forget();
            _start = page;
            _image = new LogImage(control.Version, control.Timeline, control.SystemIdentifier, page);
            if (page < WalAddress.PageStart(restart))
            {
                if (page != WalAddress.SegmentStart(restart))
                {
                    throw new OutdatedReplicaException($"its slot needs the WAL only from {restart} on");
                }

                // PostgreSQL checks the header of a file's first page before it reads another page of that file.
                _image.FillTo(page + WalAddress.PageSize);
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

            bytes.Span.CopyTo(_answer.AsSpan(_length));
            _length += bytes.Length;
        }

        return false;
    }
}
