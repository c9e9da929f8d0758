using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>A storage process that the issuer asks.</summary>
/// <param name="Copy">Which copy it is configured for.</param>
public sealed record StorageTarget(int Copy, SegmentService.SegmentServiceClient Client)
{
    /// <summary>Where other processes reach it; empty: at the address in their <c>REDOUBT_SEGMENTS</c>.</summary>
    public string Address { get; init; } = "";

    /// <summary>Another process is to hold its copy. Until that one is the member, this one may serve.</summary>
    public bool IsLeaving { get; init; }
}
