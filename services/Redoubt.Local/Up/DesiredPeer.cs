using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Up;

/// <summary>Decides which archive is that of a local cluster's peer: by the options, else the manifest, else as before.</summary>
internal static class DesiredPeer
{
    /// <exception cref="CliException">The peer cannot be used, or a standby would be left without it.</exception>
    public static ClusterSpec In(ClusterSpec spec, ClusterSpec? existing, UpRequest request)
    {
        var given = request.Secrets?.Peer;
        bool isDropped = request.Manifest is not null && existing?.Resource.Has("peer") == true;
        string? url = request.Peer == "none" ? null : request.Peer ?? given?.Url ?? (isDropped ? null : spec.Peer?.Url);
        string? problem = url switch
        {
            null when request.PeerKey is not null => "--peer-key has no effect without a peer; add --peer URL, or leave it out",
            null when spec is { Peer: not null, Follows: not null } => $"{spec.Name} is its peer's standby; promote it before it leaves",
            not null when spec.Archive is null => "A cluster with a peer needs an archive of its own; add --archive URL, or --peer none",
            _ when existing is { Peer: not null, Archive: { } read }
                && (spec.Archive is null || DesiredArchive.PlaceOf(read) != DesiredArchive.PlaceOf(spec.Archive)) =>
                "The archive cannot move while the peer reads it; run up with only --peer none first, and recreate the standby afterwards",
            _ => null,
        };
        if (problem is not null || url is null)
        {
            return problem is null ? spec with { Peer = null } : throw CliException.Usage($"{problem}.");
        }

        string? key = request.PeerKey switch
        {
            "none" => null,
            { } file => Path.GetFullPath(file),
            null when given is not null && request.Manifest!.Spec.Peer!.ObjectStore.Encryption() is null => null,
            null => given?.KeyFile ?? KnownKey(spec, DesiredArchive.PlaceOf(url)),
        };
        Check(url, request.PeerKey is null ? null : key);
        return spec with { Peer = new LocalPeerSpec(url, key) };
    }

    /// <summary>The key file last used for that archive, as a peer's or a followed one; else the key of the cluster's own.</summary>
    private static string? KnownKey(ClusterSpec spec, string place) => spec switch
    {
        { Peer: { } peer } when DesiredArchive.PlaceOf(peer.Url) == place => peer.KeyFile,
        { Follows: { } followed } when DesiredArchive.PlaceOf(followed.Url) == place => followed.KeyFile,
        _ => spec.ArchiveKey,
    };

    private static void Check(string url, string? key)
    {
        try
        {
            ObjectStores.Open(url).Dispose();
            _ = ObjectSeal.FromFile(key);
        }
        catch (Exception e) when (e is FormatException or IOException or UnauthorizedAccessException)
        {
            throw CliException.Usage($"--peer: {e.Message.TrimEnd('.')}.");
        }
    }
}
