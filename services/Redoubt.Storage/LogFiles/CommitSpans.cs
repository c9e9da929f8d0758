using System.Diagnostics;
using Redoubt.Protocol;
using Redoubt.Protocol.Tracing;
using Redoubt.Wal;

namespace Redoubt.Storage.LogFiles;

/// <summary>Records the spans of one durable write: <c>storage.append</c> and <c>storage.fsync</c> for each sampled commit in it.</summary>
/// <param name="volume">The volume's ID.</param>
/// <param name="write">The start and the end of the write, in <see cref="Stopwatch"/> ticks.</param>
/// <param name="bytes">The length of the write.</param>
internal ref struct CommitSpans(string volume, (long Began, long Ended) write, int bytes)
{
    private ActivityContext? _firstFlush;

    /// <summary>The sampled commits of a frame that has been checked; null if it has none.</summary>
    public static List<(Lsn End, uint Xid)>? Find(LogFrame frame)
    {
        var sampler = StorageTracing.Commits;
        if (!sampler.IsOn)
        {
            return null;
        }

        List<(Lsn End, uint Xid)>? commits = null;
        foreach (var entry in frame.StoredEntries)
        {
            if (sampler.Samples(entry.Kind, entry.Body, out uint xid))
            {
                commits ??= [];
                commits.Add((entry.End, xid));
            }
        }

        return commits;
    }

    public void Record(PendingAppend frame)
    {
        if (frame.TracedCommits is not { } commits)
        {
            return;
        }

        ulong writer = CommitTrace.WriterOf(volume, frame.Epoch);
        foreach (var (end, xid) in commits)
        {
            var trace = new CommitTrace(writer, end, xid);
            using var append = trace.Span(StorageTracing.Source, "storage.append", (frame.ArrivedAt, write.Ended), trace.ComputeSpan);
            if (append is null)
            {
                continue;
            }

            // Every trace gets spans of its own, so that it is complete. The link says that they were one write.
            using var flush = trace.Span(StorageTracing.Source, "storage.fsync", write, append.SpanId);
            flush?.SetTag("redoubt.bytes", bytes);
            if (_firstFlush is { } first)
            {
                flush?.AddLink(new ActivityLink(first));
            }

            _firstFlush ??= flush?.Context;
        }
    }
}
