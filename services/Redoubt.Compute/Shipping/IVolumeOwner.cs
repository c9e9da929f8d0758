using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Shipping;

/// <summary>The writer of an opened volume, as <see cref="Greeting"/> and <see cref="DroppedWal"/> see it.</summary>
internal interface IVolumeOwner
{
    VolumeShape Shape { get; }

    OpenedVolume Volume { get; }

    /// <summary>The newest configuration that any copy has reported.</summary>
    VolumeConfiguration? Configuration { get; }

    TimeProvider Time { get; }

    IEnumerable<ISegment> CopiesOf(int group);

    /// <summary>Records a configuration that a copy has reported, if it is newer.</summary>
    void Learn(VolumeConfiguration? configuration);

    /// <summary>Storage no longer has WAL that it has acknowledged.</summary>
    void Lose(DroppedWal wal);
}
