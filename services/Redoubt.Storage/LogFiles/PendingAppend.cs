using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Wal;

namespace Redoubt.Storage.LogFiles;

/// <summary>A frame on its way into the log: checked, its entries marked, not yet durable.</summary>
internal sealed class PendingAppend
{
    private PendingAppend(ReadOnlyMemory<byte> bytes, ulong epoch, ulong from, EntryMark[] marks, ILogWriter? writer)
    {
        Bytes = bytes;
        Epoch = epoch;
        From = from;
        Marks = marks;
        Writer = writer;
    }

    public ReadOnlyMemory<byte> Bytes { get; }

    public ulong Epoch { get; }

    /// <summary>PrevEnd of the first entry.</summary>
    public ulong From { get; }

    public EntryMark[] Marks { get; }

    /// <summary>The writer's stream that brought it; null: a peer did.</summary>
    public ILogWriter? Writer { get; }

    /// <summary>The sampled commits in a writer's frame; null if there are none.</summary>
    public List<(Lsn End, uint Xid)>? TracedCommits { get; private init; }

    /// <summary>Set when it was durable but contradicted the chain.</summary>
    public Exception? Refusal { get; set; }

    /// <summary>Timestamp of its arrival (Stopwatch ticks).</summary>
    public long ArrivedAt { get; } = System.Diagnostics.Stopwatch.GetTimestamp();

    /// <summary>Where it lies once written.</summary>
    public LogAddress At { get; set; }

    /// <summary>Checks a frame down to every entry's CRC.</summary>
    /// <exception cref="LogFrameException">It is damaged, bytes follow it, or its epoch is not yet its writer's: nothing of it is written.</exception>
    public static PendingAppend Parse(ReadOnlyMemory<byte> bytes, ILogWriter? writer)
    {
        var frame = LogFrame.Parse(bytes.Span);
        if (frame.Bytes.Length != bytes.Length)
        {
            throw new LogFrameException($"{bytes.Length - frame.Bytes.Length} bytes follow the log frame that ends at {frame.End}");
        }

        if (writer is not null && frame.Epoch > writer.Epoch)
        {
            throw new LogFrameException($"a writer of epoch {writer.Epoch} sent a frame of epoch {frame.Epoch}");
        }

        return new PendingAppend(bytes, frame.Epoch, frame.PrevEnd.Value, MarksOf(frame), writer)
        {
            TracedCommits = writer is null ? null : CommitSpans.Find(frame),
        };
    }

    /// <summary>All entries of a frame.</summary>
    /// <exception cref="LogFrameException">An entry is damaged.</exception>
    public static EntryMark[] MarksOf(LogFrame frame)
    {
        // The count is the sender's word: an entry takes at least 9 bytes.
        if (frame.Count > frame.Bytes.Length / 9)
        {
            throw new LogFrameException($"log frame that ends at {frame.End} claims {frame.Count} entries in {frame.Bytes.Length} bytes");
        }

        var marks = new EntryMark[frame.Count];
        int count = 0;
        foreach (var entry in frame.Entries)
        {
            marks[count++] = new EntryMark(entry.Start.Value, entry.End.Value, entry.Kind.EndsRecord());
        }

        return marks;
    }
}
