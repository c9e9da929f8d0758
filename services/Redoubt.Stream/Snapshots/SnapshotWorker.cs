using System.Collections.Concurrent;
using Npgsql;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Sinks;
using Redoubt.Streaming.Tables;
using Redoubt.Wal;

namespace Redoubt.Streaming.Snapshots;

/// <summary>Reads block ranges of a snapshot over one connection, and commits each batch with the progress of its ranges.</summary>
internal sealed class SnapshotWorker(StreamOptions options, Destination destination, Lsn pin)
{
    private readonly TableCatalog _catalog = new();
    private readonly EventEncoder _encoder = new();
    private readonly EventBatch _batch = new();

    /// <summary>For each range that the batch has rows of, the <c>ctid</c> of the last such row; null if the range is finished.</summary>
    private readonly Dictionary<(string Id, long EndBlock), long?> _progress = [];
    private byte[] _text = new byte[64 << 10];

    public static long NowMicros() => (DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    public async Task RunAsync(
        NpgsqlConnectionStringBuilder server, ConcurrentQueue<(TableState, BlockRange)> ranges, CancellationToken cancellation)
    {
        await using var connection = await Sessions.OpenAsync(server, cancellation);

        // The first connection is busy with COPY when the transcoder looks up a character.
        await using var second = Transcoder.IsNeeded(connection) ? await Sessions.OpenAsync(server, cancellation) : null;
        var transcoder = new Transcoder(second ?? connection);
        _encoder.BeginSnapshot(pin.Value, NowMicros());
        while (ranges.TryDequeue(out var next))
        {
            var (table, range) = next;
            try
            {
                await CopyAsync(connection, transcoder, table, range, cancellation);
            }
            catch (Exception e) when (Failures.IsOfRow(e, options.Definition) && e is not StreamException { Topic: not null })
            {
                throw Failures.Of(e, options.Definition)!.In(table.Topic);
            }

            _progress[(table.Id, range.EndBlock)] = null;
        }

        await CommitAsync(cancellation);
    }

    /// <summary>The bytes of the whole lines at the start whose rows are sent already.</summary>
    private static int SentBytes(ReadOnlySpan<byte> text, long after)
    {
        int at = 0;
        while (text[at..].IndexOf((byte)'\n') is >= 0 and var length)
        {
            var line = text.Slice(at, length);
            if (CopyText.TakeRowId(ref line) > after)
            {
                break;
            }

            at += length + 1;
        }

        return at;
    }

    private async Task CopyAsync(
        NpgsqlConnection connection, Transcoder transcoder, TableState table, BlockRange range, CancellationToken cancellation)
    {
        var shape = await _catalog.DescribeAsync(connection, table.Oid, cancellation)
            ?? throw new InvalidOperationException($"Table {table.Oid} is planned, but does not exist at {pin}.");
        string copy = shape.CopyCommand(range.FirstBlock, range.EndBlock < table.Blocks ? range.EndBlock : null);
        var export = await connection.BeginTextExportAsync(copy, cancellation);
        try
        {
            var encoder = TopicEncoders.Of(options.Definition, destination.State, table, shape);
            await ReadAsync(((StreamReader)export).BaseStream, transcoder, table, encoder, range, cancellation);
        }
        catch
        {
            // Disposing of the export would read it to its end.
            await export.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        await export.DisposeAsync();
    }

    private async Task ReadAsync(
        Stream rows, Transcoder transcoder, TableState table, TableEncoder encoder, BlockRange range, CancellationToken cancellation)
    {
        long last = range.After;
        int length = 0;
        for (int read; (read = await rows.ReadAsync(_text.AsMemory(length), cancellation)) > 0;)
        {
            length += read;
            if (_text.AsSpan(length - read, read).Contains((byte)'\n'))
            {
                int first = _batch.Count;
                int sent = last == range.After ? SentBytes(_text.AsSpan(0, length), last) : 0;
                int used = _text.AsSpan(0, length).LastIndexOf((byte)'\n') + 1;
                var lines = await transcoder.TextAsync(_text.AsMemory(sent..used), cancellation);
                transcoder.RequireDistinctKeys(encoder);
                _ = _encoder.WriteRows(encoder, lines.Span, _batch, table.FirstIndex);
                _text.AsSpan(used, length - used).CopyTo(_text);
                length -= used;
                for (int i = first; i < _batch.Count; i++)
                {
                    long row = _batch.Events[i].Position.Index - table.FirstIndex;
                    if (row <= last)
                    {
                        throw new InvalidDataException($"The rows of {table.Topic} are not in the order of their ctid.");
                    }

                    last = row;
                }
            }

            if (length == _text.Length)
            {
                Array.Resize(ref _text, (int)Math.Min(2L * length, Array.MaxLength));
            }

            if (_batch.Bytes.WrittenCount >= options.BatchBytes / 2)
            {
                _progress[(table.Id, range.EndBlock)] = last;
                await CommitAsync(cancellation);
            }
        }

        if (length > 0)
        {
            throw new InvalidDataException($"The rows of {table.Topic} end inside a line.");
        }
    }

    private async Task CommitAsync(CancellationToken cancellation)
    {
        await destination.CommitAsync(_batch, state => _progress.Aggregate(state, Apply), cancellation);
        _batch.Clear();
        _progress.Clear();

        static StreamState Apply(StreamState state, KeyValuePair<(string Id, long EndBlock), long?> progress)
        {
            var table = state.Tables[progress.Key.Id];
            var ranges = table.Ranges.Select(range => range.EndBlock != progress.Key.EndBlock ? range
                : progress.Value is { } after ? range with { After = after } : null);
            return state.With([table with { Ranges = [.. ranges.OfType<BlockRange>()] }]);
        }
    }
}
