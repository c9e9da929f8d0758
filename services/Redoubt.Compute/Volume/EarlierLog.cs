using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Volume;

/// <summary>
/// The log before a bootstrap, as PostgreSQL wrote it: a new compute's log begins in the middle of a file, and whoever follows the log reads from a file's
/// start.
/// </summary>
/// <param name="segments">All of the volume, those that are complete first.</param>
/// <param name="groups">Protection groups.</param>
/// <param name="epoch">The writer's.</param>
/// <param name="version">PostgreSQL's.</param>
internal sealed class EarlierLog(IReadOnlyList<GrpcSegment> segments, int groups, ulong epoch, PgVersion version)
{
    /// <summary>How far before its piece the record may have begun that reaches into it, bytes: tried one after the other.</summary>
    private static readonly ulong[] Reaches = [64 << 10, 1 << 20, 64 << 20];

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);
    private readonly ConcurrentDictionary<GrpcSegment, bool> _silent = [];  // did not answer: the others are asked first from then on
    private readonly ConcurrentDictionary<GrpcSegment, SegmentState> _states = [];  // as they said when a read had failed, or a slot was judged

    /// <summary>
    /// True only when every copy of some group says that its log begins after a position. A copy that does not answer may have that log.
    /// </summary>
    public async Task<bool> IsGoneAsync(Lsn position, CancellationToken cancellationToken)
    {
        bool Has(GrpcSegment s) => _states.TryGetValue(s, out var state) && state.LogStart <= position.Value && (state.Joined || state.Scl > 0);
        await AskStatesAsync(() => segments.GroupBy(s => s.Group).All(copies => copies.Any(Has)), cancellationToken).ConfigureAwait(false);
        return segments.GroupBy(s => s.Group).Any(copies => copies.All(s => _states.ContainsKey(s) && !Has(s)));
    }

    /// <summary>Reads a piece of one log file.</summary>
    /// <param name="control">State at the end of the log: timeline and system.</param>
    /// <param name="from">Start of a page.</param>
    /// <param name="end">A position in the same file, or its end, up to which there is log.</param>
    /// <param name="needed">Position whose record is the first that must be there: what is before it on its page becomes zeros. Invalid: all from the start is
    /// needed.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Null when no copy that answers has all of it.</returns>
    public async Task<ReadOnlyMemory<byte>?> ReadAsync(ControlState control, Lsn from, Lsn end, Lsn needed, CancellationToken cancellationToken)
    {
        if (await ReadAsync(control, from, end, needed, Reaches[..1], cancellationToken).ConfigureAwait(false) is { } found)
        {
            return found;
        }

        // The copy that was asked may have been rebuilt, and have only the log since then.
        await AskStatesAsync(() => false, cancellationToken).ConfigureAwait(false);
        return await ReadAsync(control, from, end, needed, Reaches, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Asks all copies at once, until all have answered or timed out, or the answers are enough.</summary>
    private async Task AskStatesAsync(Func<bool> isEnough, CancellationToken cancellationToken)
    {
        _states.Clear();
        using var timeout = cancellationToken.WithTimeout(Patience);
        await Task.WhenAll(segments.Select(async segment =>
        {
            try
            {
                _states[segment] = await segment.GetStateAsync(timeout.Token).ConfigureAwait(false);
                _silent.TryRemove(segment, out _);
                if (isEnough())
                {
                    await timeout.CancelAsync().ConfigureAwait(false);
                }
            }
            catch (Exception e) when (e is SegmentUnavailableException or OperationCanceledException)
            {
                // What it has stays unknown.
            }
        })).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>A group's copies, first those that are known to have the log between two positions, or most of it.</summary>
    private IEnumerable<GrpcSegment> BestFirst(int group, ulong from, ulong to)
    {
        var copies = segments.Where(s => s.Group == group).Select(s => (Segment: s, State: _states.GetValueOrDefault(s))).ToList();
        ulong end = Math.Min(to, copies.Max(c => c.State?.GroupVdl ?? 0));
        return copies.OrderBy(c => _silent.ContainsKey(c.Segment)).ThenBy(c => c.State is null || c.State.Scl < end)
            .ThenBy(c => Math.Max(from, c.State?.LogStart ?? 0)).Select(c => c.Segment);
    }

    private async Task<ReadOnlyMemory<byte>?> ReadAsync(ControlState control, Lsn from, Lsn end, Lsn needed, ulong[] reaches, CancellationToken cancellationToken)
    {
        foreach (ulong reach in reaches)
        {
            var records = new SortedList<ulong, (ulong End, byte[] Bytes)>();
            for (int group = 0; group < groups; group++)
            {
                if (!await FetchAsync(group, from.Value > reach ? from.Value - reach : 0, end.Value + reach, records, cancellationToken).ConfigureAwait(false))
                {
                    return null;
                }
            }

            var image = new LogImage(version, control.Timeline, control.SystemIdentifier, from);
            if (TryPut(records, from, end, needed, image))
            {
                return image.Bytes[..(int)(end - from)];
            }
        }

        return null;
    }

    /// <summary>Puts the unbroken chain of records that covers the piece; false when something is missing.</summary>
    private static bool TryPut(SortedList<ulong, (ulong End, byte[] Bytes)> records, Lsn from, Lsn end, Lsn needed, LogImage image)
    {
        Lsn first = needed.IsValid ? needed : from, at = WalAddress.NextRecordStart(first);
        foreach (var (start, record) in records)
        {
            if (start < first.Value && record.End > first.Value)
            {
                at = new Lsn(start);
            }
        }

        ulong prev = 0;
        while (records.TryGetValue(at.Value, out var record))
        {
            // XLogRecord: xl_prev at 8.
            if (prev != 0 && BinaryPrimitives.ReadUInt64LittleEndian(record.Bytes.AsSpan(8)) != prev)
            {
                return false;
            }

            image.Add(at, new Lsn(record.End), record.Bytes);
            prev = at.Value;
            at = WalAddress.NextRecordStart(new Lsn(record.End));
            if (at >= end)
            {
                image.FillTo(end); // there may be a page's header between two records
                return true;
            }
        }

        return false;
    }

    private async Task<bool> FetchAsync(int group, ulong from, ulong to, SortedList<ulong, (ulong End, byte[] Bytes)> records, CancellationToken cancellationToken)
    {
        foreach (var segment in BestFirst(group, from, to))
        {
            using var patience = cancellationToken.WithTimeout(Patience);
            var found = new SortedList<ulong, (ulong End, byte[] Bytes)>();
            var parts = new MemoryStream();
            long renewed = Stopwatch.GetTimestamp();
            try
            {
                await segment.FetchAsync(
                    epoch,
                    from,
                    to,
                    (in LogEntry entry) =>
                    {
                        // The timeout is for a silent copy: a whole file may take longer on a slow network.
                        if (Stopwatch.GetElapsedTime(renewed) > Patience / 20)
                        {
                            patience.CancelAfter(Patience);
                            renewed = Stopwatch.GetTimestamp();
                        }

                        if (entry.Kind == LogEntryKind.WalRecord)
                        {
                            found[entry.Start.Value] = (entry.End.Value, entry.Body.ToArray());
                        }
                        else if (entry.Kind is LogEntryKind.RecordPart or LogEntryKind.RecordEnd)
                        {
                            parts.SetLength(entry.PrevEnd <= entry.Start ? 0 : parts.Length);
                            parts.Write(entry.Body);
                            if (entry.Kind == LogEntryKind.RecordEnd)
                            {
                                found[entry.Start.Value] = (entry.End.Value, parts.ToArray());
                            }
                        }
                    },
                    patience.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (e is SegmentUnavailableException or StaleEpochException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
            {
                _silent.TryAdd(segment, true);
                continue; // another copy
            }

            foreach (var (start, record) in found)
            {
                // A long record whose first parts are further back is not whole.
                if (record.Bytes.Length >= WalRecord.HeaderLength && BinaryPrimitives.ReadUInt32LittleEndian(record.Bytes) == record.Bytes.Length)
                {
                    records[start] = record;
                }
            }

            return true;
        }

        return false;
    }
}
