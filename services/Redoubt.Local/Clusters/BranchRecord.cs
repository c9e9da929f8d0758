using Redoubt.Control.Branches;
using Redoubt.Local.Children;

namespace Redoubt.Local.Clusters;

/// <summary>A branch's passwords, scripts and port, as stored in the cluster's folder. Storage decides whether the branch exists.</summary>
internal sealed record BranchRecord
{
    public const long DefaultSleepAfterMs = 300_000;

    /// <summary>Storage's <c>owner</c> of a branch without scripts. Only such a branch may open after its record is lost.</summary>
    public const string PlainOwner = "local";

    /// <summary>Storage's <c>owner</c> of a major upgrade's temporary branch, which has no record and is not the user's.</summary>
    public const string UpgradeOwner = "upgrade";

    public required string Name { get; init; }

    /// <summary>The branch's first volume ID. It survives a reset, and so tells a reset branch from a new one of that name.</summary>
    public required string Lineage { get; init; }

    /// <summary>The parent's <see cref="Lineage"/>; null: the parent is the cluster, or is not known.</summary>
    public string? ParentLineage { get; init; }

    public required string Password { get; init; }

    public required string AppPassword { get; init; }

    /// <summary>The gateway's port for this branch alone. A record from release 0.4.0 gets one at the cluster's next start.</summary>
    public int Port { get; init; }

    /// <summary>The non-superuser role in the URI of a branch with scripts; null means the superuser.</summary>
    public string? Role { get; init; }

    /// <summary>The idle time before its compute sleeps; 0: never.</summary>
    public required long SleepAfterMs { get; init; }

    /// <summary>A copy of storage's expiry time, for commands on a stopped cluster; 0 means never.</summary>
    public long ExpiresUnixMs { get; init; }

    /// <summary>The scripts of its ancestors, oldest first, then its own.</summary>
    public required IReadOnlyList<BranchScript> Scripts { get; init; }

    /// <summary>What storage keeps as the branch's <c>owner</c>.</summary>
    internal string Owner => Scripts.Count == 0 ? PlainOwner : "local, with scripts";

    /// <summary>The id of the script after which the branch may be archived; empty: it has none.</summary>
    internal string LastScript => Scripts is [.., var last] ? last.Id : "";

    /// <summary>A record with new passwords, a free port and no scripts.</summary>
    public static BranchRecord New(string name, string volume) => new()
    {
        Name = name,
        Lineage = volume,
        Password = ClusterLogins.NewPassword(),
        AppPassword = ClusterLogins.NewPassword(),
        Port = FreePorts.Take(1)[0],
        SleepAfterMs = DefaultSleepAfterMs,
        Scripts = [],
    };
}
