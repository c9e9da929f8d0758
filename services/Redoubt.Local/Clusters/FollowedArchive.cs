using Redoubt.Control.Origins;
using Redoubt.Control.Resources;

namespace Redoubt.Local.Clusters;

/// <summary>The archive whose log a cluster applies, instead of having a primary.</summary>
/// <param name="Url">Of the store.</param>
/// <param name="Volume">The volume that writes it.</param>
/// <param name="KeyFile">File with the key; null: it is not encrypted.</param>
public sealed record FollowedArchive(string Url, Guid Volume, string? KeyFile)
{
    /// <summary>The store without how it is reached, for people.</summary>
    public string Place => Url.Split('?')[0];

    /// <summary>The origin of a cluster that follows it.</summary>
    internal VolumeOrigin Origin => new VolumeOrigin.Following(
        new RestoreSpec { ObjectStore = new ObjectStoreSpec { Url = Url }, VolumeId = Volume.ToString("D"), Follow = true });
}
