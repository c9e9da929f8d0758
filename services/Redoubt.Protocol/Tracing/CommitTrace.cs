using System.Buffers.Binary;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Redoubt.Wal;

namespace Redoubt.Protocol.Tracing;

/// <summary>
/// The trace of one commit. Its IDs are a hash of the volume, the epoch and the end of the commit record, so the gateway, the agent and
/// storage find the same ones, and no other commit has them (docs/decisions/0297).
/// </summary>
internal sealed class CommitTrace
{
    private readonly ActivityTraceId _id;
    private readonly Lsn _end;
    private readonly uint _xid;

    /// <param name="writer">See <see cref="WriterOf"/>.</param>
    /// <param name="end">The end of the commit record.</param>
    /// <param name="xid">The transaction's ID.</param>
    public CommitTrace(ulong writer, Lsn end, uint xid)
    {
        _end = end;
        _xid = xid;
        Span<byte> key = stackalloc byte[2 * sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(key, writer);
        BinaryPrimitives.WriteUInt64LittleEndian(key[sizeof(ulong)..], end.Value);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(key, hash);

        // OpenTelemetry's sampler "traceidratio" goes by the first 63 bits. With the rank there, it keeps what CommitSampler has chosen.
        BinaryPrimitives.WriteInt32BigEndian(hash, CommitSampler.RankOf(xid) << (31 - CommitSampler.RankBits));
        _id = ActivityTraceId.CreateFromBytes(hash[..16]);
        GatewaySpan = ActivitySpanId.CreateFromBytes(hash[16..24]);
        ComputeSpan = ActivitySpanId.CreateFromBytes(hash[24..]);
    }

    public ActivitySpanId GatewaySpan { get; }

    public ActivitySpanId ComputeSpan { get; }

    /// <summary>Identifies the writer of a volume. Another epoch may have another commit at the same LSN.</summary>
    public static ulong WriterOf(string volume, ulong epoch) =>
        BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(FormattableString.Invariant($"{volume}/{epoch}"))));

    /// <summary>Creates a span that has already ended. Disposing of it exports it.</summary>
    /// <param name="source">The process's own.</param>
    /// <param name="name">The span's name.</param>
    /// <param name="time">Its start and its end, in <see cref="Stopwatch"/> ticks.</param>
    /// <param name="parent">The default makes it the root.</param>
    /// <param name="id">The ID by which another process names it as a parent; the default gives a random one.</param>
    public Activity? Span(
        ActivitySource source, string name, (long Began, long Ended) time, ActivitySpanId parent, ActivitySpanId id = default)
    {
        // A root would otherwise become the child of whatever this thread is doing.
        Activity.Current = null;
        var start = DateTimeOffset.UtcNow - Stopwatch.GetElapsedTime(time.Began);
        var context = new ActivityContext(_id, parent, ActivityTraceFlags.Recorded, isRemote: true);
        if (source.StartActivity(name, ActivityKind.Internal, context, startTime: start) is not { } span)
        {
            return null;
        }

        if (id != default)
        {
            SpanIdOf(span) = id.ToHexString();
        }

        span.SetEndTime((start + Stopwatch.GetElapsedTime(time.Began, time.Ended)).UtcDateTime);
        return span.SetTag("redoubt.lsn", _end.ToString()).SetTag("redoubt.xid", (long)_xid);
    }

    // OpenTelemetry specifies an IdGenerator for this, but .NET has none for spans. CommitSamplerTests fails if the field changes.
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_spanId")]
    private static extern ref string? SpanIdOf(Activity activity);
}
