using System.Buffers;
using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Redoubt.Compute.Volume;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Pages;

/// <summary>
/// Gets pages of one group from storage, on the calling thread: asks one segment that is complete for the read point, their holder by <see cref="ReadSpread"/> or the first of <see cref="ReadOrder"/>; a second
/// one when the first is slow; others when it fails; and waits, rather than failing, while none can serve. No answer is never a page.
/// </summary>
public sealed class PageSource(IReadTargets targets, int timeoutMs, PageMetrics metrics, PageConnections? connections = null)
    : IDisposable
{
    private const int AttemptTimeoutMs = 10_000;
    private const int RetryDelayMs = 20;
    private const double BusyDiskMs = 1;
    private const string NoHolder = "no copy that holds them is connected and up to date";
    private readonly PageConnections _connections = connections ?? new();
    private readonly ManualResetEventSlim _stopping = new();
    private readonly ReadSpread?[] _spreads = new ReadSpread[GroupRouter.MaxGroups];

    /// <summary>True if the copy that answered last waits for its disk, so that a needless read delays a needed one.</summary>
    internal bool IsStorageBusy { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Reads pages, zeros for one without a version.</summary>
    /// <param name="group">The group that holds them all.</param>
    /// <param name="keys">Their keys, <see cref="PageKey.Write"/> after <see cref="PageKey.Write"/>.</param>
    /// <param name="pages">Gets them, 8192 bytes each.</param>
    /// <param name="waits">False: each segment is asked once.</param>
    /// <param name="atLeast">They are read at this LSN or later.</param>
    /// <exception cref="PageUnavailableException">Nobody could serve them in time.</exception>
    public void Get(int group, ReadOnlySpan<byte> keys, Span<byte> pages, bool waits = true, ulong atLeast = 0)
    {
        long deadline = Environment.TickCount64 + timeoutMs;
        string last = "no segment is connected";
        var spread = _spreads[group] ??= new();
        Span<int> parts = stackalloc int[keys.Length / PageKey.EncodedLength];
        while (true)
        {
            var readPoint = targets.ReadPoint(group, keys, atLeast);
            var candidates = readPoint.At < atLeast ? [] : targets.Candidates(group, readPoint);
            spread.Observe(CollectionsMarshal.AsSpan(candidates));
            if (candidates.Exists(static c => c.Holds != Partitions.All))
            {
                var needed = Partitions.Of(keys);
                if (Partitions.Shards.All(needed.Overlaps) && candidates.Exists(static c => c.Holds.ShardNumbers().Length == 1))
                {
                    // An SLRU page is on every copy, and goes with the first shard.
                    Classify(keys, parts, Partitions.Shards[0], static (first, key) => first.Holds(key) ? 0 : 1);
                    GetInParts(group, keys, parts, pages, waits, atLeast);
                    return;
                }

                last = candidates.RemoveAll(c => !c.Holds.Covers(needed)) > 0 && candidates.Count == 0 ? NoHolder : last;
            }

            if (spread.IsActive)
            {
                Classify(keys, parts, spread, static (spread, key) => spread.HolderOf(key));
                if (parts.ContainsAnyExcept(parts[0]))
                {
                    GetInParts(group, keys, parts, pages, waits, atLeast);
                    return;
                }

                ReadSpread.Prefer(candidates, parts[0]);
            }

            if (candidates.Count > 0 && TryGet(candidates, readPoint, keys, pages, ref last))
            {
                return;
            }

            if (!waits || Environment.TickCount64 >= deadline || _stopping.IsSet)
            {
                throw new PageUnavailableException(
                    $"group {group}: no segment served {keys.Length / PageKey.EncodedLength} page(s) at {new Lsn(readPoint.At)}{(waits ? $" within {timeoutMs} ms" : "")}: {last}");
            }

            metrics.Retries.Inc();
            _stopping.Wait(RetryDelayMs);
        }
    }

    /// <summary>
    /// Opens a stream to each copy of group 0 in the background, so that no client waits for its handshake. It leaves out a copy that would
    /// have to apply WAL for it (docs/decisions/0219). A failure is left to the first read.
    /// </summary>
    internal Task ConnectAsync(TimeSpan after) => Task.Factory.StartNew(
        () =>
        {
            // Every copy has this page, whichever shard it holds.
            byte[] key = new byte[PageKey.EncodedLength], page = new byte[PageRedo.PageSize];
            PageKey.Slru(Fork.SlruXact, 0).Write(key);
            var tried = new HashSet<GrpcSegment>();
            string error = "";
            for (_stopping.Wait(after); !_stopping.IsSet;)
            {
                var readPoint = targets.ReadPoint(0);
                var next = targets.Candidates(0, readPoint).Find(
                    c => c.Behind == 0 && !_connections.Has(c.Segment) && tried.Add(c.Segment));
                if (next.Segment is null)
                {
                    return;
                }

                _ = TryGet([next], readPoint, key, page, ref error);
            }
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);

    /// <summary>Pages with the same number can share a request now.</summary>
    internal int HolderOf(int group, in PageKey key) => _spreads[group]?.HolderOf(key) ?? ReadSpread.AnyCopy;

    /// <summary>Gives its idle streams to the caller, for another source on the same storage processes.</summary>
    internal PageConnections TakeConnections() => _connections.Take();

    /// <summary>Ends reads that wait for a segment that can serve, and closes what is not in use.</summary>
    public void Dispose()
    {
        _stopping.Set();
        _connections.Dispose();
    }

    private static void Classify<T>(ReadOnlySpan<byte> keys, Span<int> parts, T by, Func<T, PageKey, int> partOf)
    {
        for (int i = 0; i < parts.Length; i++)
        {
            parts[i] = partOf(by, PageKey.Read(keys[(i * PageKey.EncodedLength)..]));
        }
    }

    /// <summary>Makes one request for the pages of each part.</summary>
    private void GetInParts(int group, ReadOnlySpan<byte> keys, ReadOnlySpan<int> parts, Span<byte> pages, bool waits, ulong atLeast)
    {
        Span<byte> some = stackalloc byte[keys.Length];
        Span<int> places = stackalloc int[parts.Length];
        byte[] scattered = ArrayPool<byte>.Shared.Rent(pages.Length);
        for (int first = 0; first < parts.Length; first++)
        {
            if (parts[..first].Contains(parts[first]))
            {
                continue;
            }

            int taken = 0;
            for (int i = first; i < parts.Length; i++)
            {
                if (parts[i] == parts[first])
                {
                    keys.Slice(i * PageKey.EncodedLength, PageKey.EncodedLength).CopyTo(some[(taken * PageKey.EncodedLength)..]);
                    places[taken++] = i;
                }
            }

            Get(group, some[..(taken * PageKey.EncodedLength)], scattered.AsSpan(0, taken * PageRedo.PageSize), waits, atLeast);
            for (int i = 0; i < taken; i++)
            {
                scattered.AsSpan(i * PageRedo.PageSize, PageRedo.PageSize).CopyTo(pages[(places[i] * PageRedo.PageSize)..]);
            }
        }

        ArrayPool<byte>.Shared.Return(scattered);
    }

    private bool TryGet(List<ReadTarget> candidates, GroupPosition readPoint, ReadOnlySpan<byte> keys, Span<byte> pages, ref string error)
    {
        long giveUp = Environment.TickCount64 + AttemptTimeoutMs;
        var asked = new List<Question>(Hedging.MostAtOnce);
        int next = 0, count = keys.Length / PageKey.EncodedLength;
        while (true)
        {
            if (asked.Count == 0)
            {
                if (next == candidates.Count)
                {
                    return false;
                }

                Ask(asked, candidates[next++], readPoint, keys, ref error);
                continue;
            }

            long now = Environment.TickCount64;
            bool mayHedge = next < candidates.Count;
            long hedgeAt = mayHedge
                ? asked[^1].AskedAt + (long)Hedging.Patience(asked[^1].Target, candidates[next], asked.Count, count).TotalMilliseconds
                : long.MaxValue;
            long until = Math.Min(giveUp, asked.Min(q => q.ConnectBy));
            until = Math.Min(until, hedgeAt);
            if (Wait(asked, (int)Math.Max(0, until - now)) is { } ready)
            {
                if (ready.Connection.IsConnecting ? !TryConnect(asked, ready, ref error) : !TryReceive(asked, ready, pages, ref error))
                {
                    continue;
                }

                // The other ones are not at fault: this one was quicker.
                asked.ForEach(q => Drop(q, ReadOutcome.Overtaken));
                return true;
            }

            now = Environment.TickCount64;
            foreach (var question in asked.Where(q => q.ConnectBy <= now).ToArray())
            {
                error = $"{question.Target.Segment.Name}: no connection within {PageConnection.ConnectTimeoutMs} ms";
                asked.Remove(question);
                Drop(question, ReadOutcome.Failed);
            }

            if (now >= giveUp)
            {
                error = "no answer in time";
                asked.ForEach(q => Drop(q, ReadOutcome.Failed));
                return false;
            }

            if (mayHedge && asked.Count > 0 && now >= hedgeAt)
            {
                if (asked.Count == Hedging.MostAtOnce)
                {
                    Drop(asked[0], ReadOutcome.Failed);
                    asked.RemoveAt(0);
                }

                metrics.Hedges.Inc();
                Ask(asked, candidates[next++], readPoint, keys, ref error);
            }
        }
    }

    private void Ask(List<Question> asked, in ReadTarget target, GroupPosition readPoint, ReadOnlySpan<byte> keys, ref string error)
    {
        long began = target.Latency.Begin();
        PageConnection? connection = null;
        try
        {
            connection = _connections.Rent(target.Segment, targets.Epoch);
            connection.Ask(targets.Epoch, readPoint, keys, Activity.Current?.Context ?? default);
            long now = Environment.TickCount64;
            asked.Add(new Question(target, connection, began, now) { ConnectBy = connection.IsConnecting ? now + PageConnection.ConnectTimeoutMs : long.MaxValue });
        }
        catch (SocketException e)
        {
            error = $"{target.Segment.Name}: {e.Message}";
            connection?.Dispose();
            target.Latency.End(began, ReadOutcome.Failed);
        }
    }

    private static Question? Wait(List<Question> asked, int timeoutMs)
    {
        Span<PollFd> polled = stackalloc PollFd[Hedging.MostAtOnce];
        for (int i = 0; i < asked.Count; i++)
        {
            polled[i] = new PollFd { Fd = asked[i].Connection.Descriptor, Events = asked[i].Connection.Events };
        }

        NativePoll.Wait(polled[..asked.Count], timeoutMs);
        for (int i = 0; i < asked.Count; i++)
        {
            if (polled[i].Returned != 0)
            {
                return asked[i];
            }
        }

        return null;
    }

    /// <summary>Goes on connecting; never the end of a read.</summary>
    private static bool TryConnect(List<Question> asked, Question question, ref string error)
    {
        try
        {
            if (question.Connection.TryConnect())
            {
                question.ConnectBy = long.MaxValue;
            }
        }
        catch (SocketException e)
        {
            error = $"{question.Target.Segment.Name}: {e.Message}";
            asked.Remove(question);
            question.Target.Latency.End(question.Began, ReadOutcome.Failed);
            question.Connection.Dispose();
        }

        return false;
    }

    private bool TryReceive(List<Question> asked, Question question, Span<byte> pages, ref string error)
    {
        bool broken = true, answered = false, waits = false;
        try
        {
            waits = !question.Connection.HasAnswer();
            if (waits)
            {
                return false;
            }

            question.Connection.Receive(pages);
            question.Target.Latency.DiskMs = question.Connection.DiskMs;
            IsStorageBusy = question.Connection.DiskMs > BusyDiskMs;
            (broken, answered) = (false, true);
            return true;
        }
        catch (PageUnavailableException e)
        {
            broken = false;
            error = $"{question.Target.Segment.Name}: {e.Message}";
            return false;
        }
        catch (SocketException e)
        {
            error = $"{question.Target.Segment.Name}: {e.Message}";
            return false;
        }
        finally
        {
            if (!waits)
            {
                asked.Remove(question);
                question.Target.Latency.End(question.Began, answered ? ReadOutcome.Answered : ReadOutcome.Failed);
                if (broken)
                {
                    question.Connection.Dispose();
                }
                else
                {
                    _connections.Return(question.Target.Segment, question.Connection);
                }
            }
        }
    }

    /// <summary>Its answer is not waited for any more; the connection's next user throws it away.</summary>
    private void Drop(Question question, ReadOutcome outcome)
    {
        question.Target.Latency.End(question.Began, outcome);
        if (question.Connection.IsConnecting && !(outcome == ReadOutcome.Overtaken && question.Connection.CanResumeHandshake))
        {
            question.Connection.Dispose();
        }
        else
        {
            _connections.Return(question.Target.Segment, question.Connection);
        }
    }

    /// <summary>A request under way.</summary>
    private sealed record Question(ReadTarget Target, PageConnection Connection, long Began, long AskedAt)
    {
        /// <summary>It is given up when it is not connected by then.</summary>
        public required long ConnectBy { get; set; }
    }
}
