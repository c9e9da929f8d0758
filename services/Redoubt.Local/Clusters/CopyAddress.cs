using Redoubt.Local.Children;

namespace Redoubt.Local.Clusters;

/// <summary>Where a storage copy has its data and listens: in a process of its own, or on a node of a pool.</summary>
internal sealed record CopyAddress(string Folder, TenantClaim? Claim, string Listen, string Http)
{
    public string DataDir => Claim?.DataDir() ?? Folder;

    /// <summary>The address of a volume's copy on one disk. It gets new ports unless it is in a pool that exists.</summary>
    public static CopyAddress Of(ClusterSpec spec, ClusterPaths paths, string disk)
    {
        string folder = paths.For(spec).DataOf(disk);
        var claim = TenantClaims.Of(spec, paths, disk);
        if (claim is not null && File.Exists(claim.Pool().Spec))
        {
            var node = claim.Pool().Load().Node(claim.Placement.Node);
            return new(folder, claim, node.Listen, $"{node.Http}/tenants/{spec.Volume:D}");
        }

        int[] ports = FreePorts.Take(2);
        return new(folder, claim, $"127.0.0.1:{ports[0]}", $"127.0.0.1:{ports[1]}");
    }
}
