using System.Buffers.Binary;
using System.Diagnostics;
using Redoubt.Wal;

namespace Redoubt.Protocol;

/// <summary>
/// The page path's wire format (docs/decisions/0008): after a <see cref="StreamHello"/> requests for pages of one segment, each answered in turn.
/// The same question as SegmentService.GetPages, without HTTP/2 and message objects.
/// </summary>
/// <remarks>
/// Little-endian. Request: u32 length of what follows, u32 number, u64 epoch, u64 read point, u64 complete at, u8 flags (1: the next 24 bytes are
/// a trace id and a span id; 2: the reply may be packed; 4: it may report the disk wait), 24 bytes, n × <see cref="PageKey.EncodedLength"/> bytes of keys. Reply: u32 length of what follows, u32 number of the request,
/// u16 status, u16 disk wait (<see cref="WriteDiskWait"/>; 0 unless asked for, and up to release 0.4.0), then n × 8192 bytes (status 0; zeros for a page without a version) or a sentence (status 1), or for each page a u16 length and
/// so many bytes as <see cref="PackedPage"/> has them (status 2; no bytes for a page without a version).
/// </remarks>
public static class PageStream
{
    /// <summary><c>RDPS</c>.</summary>
    public const uint Magic = 0x53504452;

    /// <summary>Most pages in one request.</summary>
    public const int MaxPages = 64;

    /// <summary>Bytes of a request before its keys.</summary>
    public const int RequestHeaderLength = 57;

    /// <summary>Bytes of the longest request.</summary>
    public const int MaxRequest = RequestHeaderLength + (MaxPages * PageKey.EncodedLength);

    /// <summary>Bytes of a reply before its pages or sentence.</summary>
    public const int ReplyHeaderLength = 12;

    /// <summary>Longest sentence of a refusal (bytes).</summary>
    public const int MaxSentence = 1024;

    /// <summary>Status: pages follow.</summary>
    public const uint Pages = 0;

    /// <summary>Status: a sentence says why there are none.</summary>
    public const uint Refused = 1;

    /// <summary>Status: packed pages follow.</summary>
    public const uint Packed = 2;

    /// <summary>Bytes before each page of a packed reply.</summary>
    public const int PackedPrefixLength = 2;

    /// <summary>Bytes that a page of a packed reply takes at most.</summary>
    public const int MostPackedBytes = PackedPrefixLength + PackedPage.MostBytes;

    /// <summary>Bytes of the longest reply, after its header.</summary>
    public const int MaxReply = MaxPages * MostPackedBytes;

    private const byte HasTrace = 1;
    private const byte MayPack = 2;
    private const byte MayReportDisk = 4;
    private const int DiskWaitOffset = 10;
    private const double DiskWaitUnitMs = 0.01;

    /// <summary>Writes what comes before a packed page of so many bytes; returns the length of both.</summary>
    public static int WritePackedPrefix(Span<byte> destination, int length)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(destination, (ushort)length);
        return PackedPrefixLength + length;
    }

    /// <summary>Writes what comes before a request's keys.</summary>
    public static void WriteRequest(Span<byte> destination, in PageStreamRequest request, int keyBytes)
    {
        BinaryPrimitives.WriteInt32LittleEndian(destination, RequestHeaderLength - 4 + keyBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[4..], request.Number);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[8..], request.Epoch);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[16..], request.ReadPoint);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[24..], request.CompleteAt);
        var trace = destination[32..RequestHeaderLength];
        trace.Clear();
        trace[0] = request.TakesPacked ? MayPack : default;
        trace[0] |= request.TakesDiskWait ? MayReportDisk : default;
        if (request.Trace != default)
        {
            trace[0] |= HasTrace;
            request.Trace.TraceId.CopyTo(trace[1..17]);
            request.Trace.SpanId.CopyTo(trace[17..]);
        }
    }

    /// <summary>Reads what comes before a request's keys, after its length.</summary>
    public static PageStreamRequest ReadRequest(ReadOnlySpan<byte> source)
    {
        var trace = source[28..(RequestHeaderLength - 4)];
        return new PageStreamRequest(
            BinaryPrimitives.ReadUInt32LittleEndian(source),
            BinaryPrimitives.ReadUInt64LittleEndian(source[4..]),
            BinaryPrimitives.ReadUInt64LittleEndian(source[12..]),
            BinaryPrimitives.ReadUInt64LittleEndian(source[20..]),
            (trace[0] & HasTrace) != 0
                ? new ActivityContext(ActivityTraceId.CreateFromBytes(trace[1..17]), ActivitySpanId.CreateFromBytes(trace[17..]), ActivityTraceFlags.Recorded, isRemote: true)
                : default)
        { TakesPacked = (trace[0] & MayPack) != 0, TakesDiskWait = (trace[0] & MayReportDisk) != 0 };
    }

    /// <summary>Writes what comes before a reply's pages or sentence.</summary>
    public static void WriteReply(Span<byte> destination, uint number, uint status, int length)
    {
        BinaryPrimitives.WriteInt32LittleEndian(destination, ReplyHeaderLength - 4 + length);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[4..], number);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[8..], status);
    }

    /// <summary>Adds to a reply's header how long the copy's recent requests have waited for its disk: the mean, at most 655 ms.</summary>
    internal static void WriteDiskWait(Span<byte> reply, double ms) =>
        BinaryPrimitives.WriteUInt16LittleEndian(reply[DiskWaitOffset..], (ushort)Math.Min(ms / DiskWaitUnitMs, ushort.MaxValue));

    /// <summary>The disk wait in a reply's header (ms).</summary>
    internal static double ReadDiskWait(ReadOnlySpan<byte> reply) => BinaryPrimitives.ReadUInt16LittleEndian(reply[DiskWaitOffset..]) * DiskWaitUnitMs;
}

/// <summary>A request of a page stream, without its keys.</summary>
/// <param name="Number">The reply repeats it.</param>
/// <param name="Epoch">The compute's epoch.</param>
/// <param name="ReadPoint">Newest version at or below it.</param>
/// <param name="CompleteAt">End of the group's last entry at or below the read point: the segment must be complete to there.</param>
/// <param name="Trace">The caller's span; default: none.</param>
public readonly record struct PageStreamRequest(uint Number, ulong Epoch, ulong ReadPoint, ulong CompleteAt, ActivityContext Trace)
{
    /// <summary>The reply may be <see cref="PageStream.Packed"/>.</summary>
    public bool TakesPacked { get; init; }

    /// <summary>The reply may report the disk wait. An earlier compute would take it for a part of the status.</summary>
    internal bool TakesDiskWait { get; init; }
}
