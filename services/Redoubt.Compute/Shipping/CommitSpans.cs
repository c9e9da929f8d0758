using Redoubt.Protocol;
using Redoubt.Protocol.Tracing;
using Redoubt.Wal;

namespace Redoubt.Compute.Shipping;

/// <summary>Records the span <c>compute.commit</c>: a sampled commit's wait for the write quorum. Thread-safe.</summary>
/// <param name="sampler">Chooses the commits.</param>
/// <param name="writer">See <see cref="CommitTrace.WriterOf"/>.</param>
internal sealed class CommitSpans(CommitSampler sampler, ulong writer)
{
    private readonly Lock _gate = new();

    // The writer's window bounds it: a commit leaves it when a quorum has its record.
    private readonly Queue<Waiting> _waiting = new();
    private ulong _firstEnd = ulong.MaxValue;
    private LogPage? _page;

    /// <summary>Lets PostgreSQL's processes report commits to gateways. It must precede their start.</summary>
    public void Share(LogPage page)
    {
        page.SetWriter(writer);
        _page = page;
    }

    /// <summary>Sees each entry in the order of the WAL, before it is sent.</summary>
    public void Add(LogEntryKind kind, Lsn end, ReadOnlySpan<byte> body, long receivedAt)
    {
        if (!sampler.Samples(kind, body, out uint xid))
        {
            return;
        }

        lock (_gate)
        {
            _waiting.Enqueue(new Waiting(end, xid, receivedAt, _page?.TakeGatewayClaim(xid) == true));
            Volatile.Write(ref _firstEnd, _waiting.Peek().End.Value);
        }
    }

    /// <summary>Ends the spans of the commits up to the VDL, which was reached at the given <c>Stopwatch</c> ticks.</summary>
    public void Reach(ulong vdl, long reachedAt)
    {
        while (Volatile.Read(ref _firstEnd) <= vdl && TakeUpTo(vdl) is { } commit)
        {
            var trace = new CommitTrace(writer, commit.End, commit.Xid);
            var parent = commit.HasGatewaySpan ? trace.GatewaySpan : default;
            trace.Span(Tracing.Source, "compute.commit", (commit.ReceivedAt, reachedAt), parent, trace.ComputeSpan)?.Dispose();
        }
    }

    private Waiting? TakeUpTo(ulong vdl)
    {
        lock (_gate)
        {
            if (_firstEnd > vdl)
            {
                return null;
            }

            var commit = _waiting.Dequeue();
            Volatile.Write(ref _firstEnd, _waiting.TryPeek(out var next) ? next.End.Value : ulong.MaxValue);
            return commit;
        }
    }

    private readonly record struct Waiting(Lsn End, uint Xid, long ReceivedAt, bool HasGatewaySpan);
}
