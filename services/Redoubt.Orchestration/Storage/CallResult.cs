using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Orchestration.Storage;

/// <summary>How a <see cref="StorageCall"/> ended.</summary>
/// <param name="Error">The error's message; null after a success.</param>
public sealed record CallResult(string Subject, StatusCode Code = StatusCode.OK, string? Error = null)
{
    public Branch? Branch { get; init; }

    public Snapshot? Snapshot { get; init; }

    /// <summary>For a point in time that is too old: the earliest LSN that storage has.</summary>
    public ulong? Earliest { get; init; }

    /// <summary>Whether it has ended without storage's decision, so that it may still take effect.</summary>
    public bool IsOpen =>
        Code is StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Internal or StatusCode.Unknown or StatusCode.Cancelled;

    /// <summary>Whether a process has left it unanswered, and so may have carried it out whatever another one says.</summary>
    public bool IsInDoubt { get; init; }

    /// <summary>Whether it may succeed without anybody's help.</summary>
    public bool IsTransient => Code is StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.AlreadyExists;

    public static CallResult Of(StorageCall call, RpcException error) => new(call.Subject, error.StatusCode, error.Reason())
    {
        IsInDoubt = error.Data.Contains(nameof(IsInDoubt)),
        Earliest = error.Earliest(),
    };
}
