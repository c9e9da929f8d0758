using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Control.Environments;
using Redoubt.Processes;

namespace Redoubt.Compute.Configuration;

/// <summary>The archive of another volume, whose log a replica brings into its own.</summary>
/// <param name="Url">Of the store.</param>
/// <param name="Volume">Id of the volume that writes it.</param>
/// <param name="KeyFile">File with the key; null: it is not encrypted.</param>
public sealed record FollowedArchive(string Url, string Volume, string? KeyFile)
{
    /// <summary>The store without how it is reached, for people.</summary>
    public string Place => Url.Split('?')[0];

    /// <summary>Reads it; null: none is followed.</summary>
    /// <exception cref="ConfigurationException">It cannot be used.</exception>
    internal static FollowedArchive? Read(Settings settings)
    {
        if (settings.Optional(Variables.Follow) is not { } url)
        {
            return null;
        }

        var followed = new FollowedArchive(url, settings.Required(Variables.FollowVolume), settings.Optional(Variables.FollowKeyFile));
        followed.Open().Store.Dispose();
        return followed;
    }

    /// <summary>The archive, and the store that it is in.</summary>
    /// <exception cref="ConfigurationException">The URL cannot be used.</exception>
    internal (VolumeArchive Archive, IObjectStore Store) Open()
    {
        try
        {
            var store = ObjectStores.Open(Url);
            return (new VolumeArchive(store, ObjectSeal.FromFileWhenThere(KeyFile), Volume), store);
        }
        catch (FormatException e)
        {
            throw new ConfigurationException($"REDOUBT_FOLLOW: {e.Message}");
        }
    }
}
