using System.Runtime.CompilerServices;
using Google.Protobuf;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;

namespace Redoubt.Storage.Segments;

/// <summary>Log for peers and for recovery.</summary>
internal sealed class LogForPeers(SegmentLedger ledger)
{
    private const int LogChunkBytes = 256 << 10;

    /// <summary>Valid entries whose chain predecessor ends at or after <c>from</c>, those beyond gaps too; whole frames as they are stored where
    /// all of a frame counts, else framed anew. The first chunk carries the truncations. Where only positions are asked for: entries that end at or after
    /// <c>from</c>, framed anew without bodies; damage ends the stream early, and the asker finds the chain cut short.</summary>
    public async IAsyncEnumerable<LogChunk> ReadAsync(
        FetchLogRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await Task.Yield();
        ulong from = request.From, to = request.To == 0 ? ulong.MaxValue : request.To;
        var (epoch, history, runs) = ledger.Chain.RunsForPeer(request.Positions && from > 0 ? from - 1 : from, to);
        var chunk = new LogChunk { Epoch = epoch };
        chunk.Truncations.AddRange(history);
        var pending = new MemoryStream();
        var writer = new LogFrameWriter();
        foreach (var run in runs)
        {
            cancellation.ThrowIfCancellationRequested();
            if (ledger.Log.Read(run.At) is not { } bytes)
            {
                ledger.Damage.FoundBadFrame(run);
                break;
            }

            var frame = Reframe(writer, bytes, run, from, to, request.Positions);
            if (frame.Length == 0)
            {
                continue;
            }

            pending.Write(frame.Span);
            if (pending.Length >= LogChunkBytes)
            {
                chunk.Frame = ByteString.CopyFrom(pending.GetBuffer().AsSpan(0, (int)pending.Length));
                pending.SetLength(0);
                yield return chunk;
                chunk = new LogChunk { Epoch = chunk.Epoch };
            }
        }

        chunk.Frame = ByteString.CopyFrom(pending.GetBuffer().AsSpan(0, (int)pending.Length));
        yield return chunk;
    }

    /// <summary>What of a frame belongs to a run and lies between two ends of entries; valid until the writer begins again, or what was read is overwritten.</summary>
    public static ReadOnlyMemory<byte> Reframe(LogFrameWriter writer, byte[] bytes, LogRun run, ulong from, ulong to, bool positions)
    {
        var frame = LogFrame.Parse(bytes);
        if (!positions && frame.PrevEnd.Value >= from && frame.PrevEnd.Value >= run.From && frame.End.Value <= run.To && frame.End.Value <= to)
        {
            return bytes.AsMemory(0, frame.Bytes.Length);
        }

        bool begun = false;
        foreach (var entry in frame.Entries)
        {
            if ((positions ? entry.End : entry.PrevEnd).Value < from || entry.PrevEnd.Value < run.From || entry.End.Value > run.To || entry.PrevEnd.Value >= to)
            {
                continue;
            }

            if (!begun)
            {
                writer.Begin(frame.Epoch, entry.PrevEnd);
                begun = true;
            }

            writer.Add(entry.Kind, entry.Start, entry.End, entry.GroupMask, positions ? [] : entry.Body);
        }

        return begun ? writer.Finish() : ReadOnlyMemory<byte>.Empty;
    }
}
