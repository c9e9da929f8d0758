namespace Redoubt.Storage.Volumes;

/// <summary>What a volume is held open for.</summary>
internal enum VolumeUse
{
    /// <summary>A compute's request, or one that adds to the volume. A hidden branch refuses and ends it.</summary>
    Compute,

    /// <summary>A request of a peer, a restore or a tool. A hidden branch serves it.</summary>
    Maintenance,

    /// <summary>A child or a background job of this process. The branch does not linger after it.</summary>
    Background,
}
