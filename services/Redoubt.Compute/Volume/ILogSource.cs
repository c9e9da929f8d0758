using Redoubt.Protocol;

namespace Redoubt.Compute.Volume;

/// <summary>A copy whose WAL can be read with its bodies.</summary>
internal interface ILogSource : ISegment
{
    Task FetchAsync(ulong epoch, ulong from, ulong to, LogEntryAction each, CancellationToken cancellationToken);
}
