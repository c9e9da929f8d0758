namespace Redoubt.Local.Children;

/// <summary>Where in a storage pool one of a cluster's disks is. Each volume on the disk is a tenant of that node.</summary>
/// <param name="Id">Distinguishes this placement from earlier and later ones on the same node.</param>
public sealed record DiskPlacement(string Pool, string Node, Guid Id);
