using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Volume;

/// <summary>One copy of one protection group, as recovery sees it. Calls throw <see cref="StaleEpochException"/> when the segment obeys a newer
/// writer, and <see cref="SegmentUnavailableException"/> when it cannot be reached or cannot answer.</summary>
public interface ISegment
{
    /// <summary>The storage process: <c>storage-0</c>.</summary>
    string Name { get; }

    /// <summary>The DNS name at which it is asked; null when it is asked at an IP address.</summary>
    string? HostName => null;

    /// <summary>Which copy, from 0.</summary>
    int Copy { get; }

    /// <summary>Which protection group, from 0.</summary>
    int Group { get; }

    /// <summary>The copy's member is asked from now on.</summary>
    void Follow(VolumeConfiguration? configuration);

    Task<SegmentState> ConfigureAsync(VolumeConfiguration configuration, CancellationToken cancellationToken);

    Task<SegmentState> GetStateAsync(CancellationToken cancellationToken);

    Task<SegmentState> OpenEpochAsync(ulong epoch, ulong generation, CancellationToken cancellationToken);

    Task<SegmentState> TruncateAsync(Truncation truncation, IReadOnlyList<Truncation> history, ulong generation, CancellationToken cancellationToken);

    Task<SegmentState> CatchUpAsync(ulong epoch, ulong target, CancellationToken cancellationToken);

    /// <summary>Entries of the gap-free chain that end at or above <paramref name="from"/>, in order, without their bodies; those that go on after
    /// <paramref name="to"/> begin before it. They come as they are asked for.</summary>
    IAsyncEnumerable<LogPosition> FetchPositionsAsync(ulong epoch, ulong from, ulong to, CancellationToken cancellationToken);
}
