namespace Redoubt.Compute.Volume;

/// <summary>Storage holds no database for a volume that had one.</summary>
public sealed class VolumeLostException() : Exception(
    "This volume had a database, and its storage copies are empty now, so no empty one is started in its place. "
    + "Reattach the original disks, or restore a new cluster from the archive.");
