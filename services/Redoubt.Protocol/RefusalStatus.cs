using System.Globalization;
using Grpc.Core;

namespace Redoubt.Protocol;

/// <summary>A <see cref="Refusal"/> as a gRPC status: the code says what a client that knows no more should do, the trailer <c>redoubt-reason</c> which one it is.</summary>
public static class RefusalStatus
{
    private const string Trailer = "redoubt-reason", EarliestTrailer = "redoubt-earliest";

    /// <summary>The error that a server answers with.</summary>
    public static RpcException ToException(this Refusal refusal, string sentence) =>
        new(new Status(CodeOf(refusal), sentence), new Metadata { { Trailer, NameOf(refusal) } });

    /// <summary>What a server's answer says; <see cref="Refusal.Unknown"/> for an error that is not a segment's.</summary>
    public static Refusal Refusal(this RpcException error)
    {
        string? name = error.Trailers.GetValue(Trailer);
        return Enum.GetValues<Refusal>().FirstOrDefault(r => r != Protocol.Refusal.Unknown && NameOf(r) == name);
    }

    /// <summary>If a branch was refused because its point is too old: the earliest LSN for one.</summary>
    public static ulong? Earliest(this RpcException error) =>
        ulong.TryParse(error.Trailers.GetValue(EarliestTrailer), CultureInfo.InvariantCulture, out ulong lsn) ? lsn : null;

    internal static RpcException WithEarliest(this RpcException refusal, ulong? earliest)
    {
        if (earliest is { } lsn)
        {
            refusal.Trailers.Add(EarliestTrailer, lsn.ToString(CultureInfo.InvariantCulture));
        }

        return refusal;
    }

    /// <summary>The gRPC code.</summary>
    public static StatusCode CodeOf(Refusal refusal) => refusal switch
    {
        Protocol.Refusal.Epoch or Protocol.Refusal.Unsettled or Protocol.Refusal.Incomplete or Protocol.Refusal.NotApplied => StatusCode.FailedPrecondition,
        Protocol.Refusal.Joining or Protocol.Refusal.Stopping or Protocol.Refusal.Generation => StatusCode.Unavailable,
        Protocol.Refusal.NoQuorum => StatusCode.Unavailable,
        Protocol.Refusal.OlderRelease or Protocol.Refusal.Partition => StatusCode.FailedPrecondition,
        Protocol.Refusal.Horizon => StatusCode.OutOfRange,
        Protocol.Refusal.Shape or Protocol.Refusal.Malformed => StatusCode.InvalidArgument,
        Protocol.Refusal.Segment or Protocol.Refusal.NoSnapshot or Protocol.Refusal.BranchGone => StatusCode.NotFound,
        Protocol.Refusal.Forbidden => StatusCode.PermissionDenied,
        Protocol.Refusal.Taken => StatusCode.AlreadyExists,
        Protocol.Refusal.Contradiction => StatusCode.Aborted,
        Protocol.Refusal.Corrupt => StatusCode.DataLoss,
        Protocol.Refusal.Cancelled => StatusCode.Cancelled,
        _ => StatusCode.Internal,
    };

    private static string NameOf(Refusal refusal) => refusal switch
    {
        Protocol.Refusal.Epoch => "epoch",
        Protocol.Refusal.Unsettled => "unsettled",
        Protocol.Refusal.Incomplete => "incomplete",
        Protocol.Refusal.NotApplied => "not-applied",
        Protocol.Refusal.Joining => "joining",
        Protocol.Refusal.Stopping => "stopping",
        Protocol.Refusal.NoQuorum => "no-quorum",
        Protocol.Refusal.OlderRelease => "older-release",
        Protocol.Refusal.Partition => "partition",
        Protocol.Refusal.Horizon => "horizon",
        Protocol.Refusal.NoSnapshot => "no-snapshot",
        Protocol.Refusal.Taken => "taken",
        Protocol.Refusal.Shape => "shape",
        Protocol.Refusal.Segment => "segment",
        Protocol.Refusal.Contradiction => "contradiction",
        Protocol.Refusal.Corrupt => "corrupt",
        Protocol.Refusal.Malformed => "malformed",
        Protocol.Refusal.Cancelled => "cancelled",
        Protocol.Refusal.Generation => "generation",
        Protocol.Refusal.BranchGone => "branch-gone",
        Protocol.Refusal.Forbidden => "forbidden",
        _ => "internal",
    };
}
