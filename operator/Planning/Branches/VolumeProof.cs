using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Operator.Planning.Branches;

/// <summary>
/// Proves that a volume is a branch's own (docs/decisions/0300). The team of another namespace can write any id into its branch's record,
/// and perhaps into its status. It cannot choose the object's uid, so the ids that the operator makes for it contain a hash of that.
/// </summary>
internal static class VolumeProof
{
    /// <summary>Marks a new UUID. The mark replaces its three middle groups, because the last one may stand for a reset.</summary>
    public static string Mark(DatabaseBranch branch, string volume)
    {
        if (!branch.IsCrossNamespace())
        {
            return volume;
        }

        string[] groups = volume.Split('-');
        string hash = PodParts.Hash($"{branch.Uid()} {groups[0]}");
        return $"{groups[0]}-{hash[..4]}-{hash[4..8]}-{hash[8..12]}-{groups[^1]}";
    }

    /// <summary>Whether the id alone proves it. It always does in the cluster's own namespace, and never after an adoption.</summary>
    public static bool IsMarked(DatabaseBranch branch, string volume) => Mark(branch, volume) == volume;

    /// <param name="stored">The branches in storage that have this one's stored name; null: storage has not answered.</param>
    public static bool Holds(DatabaseBranch branch, string volume, IEnumerable<Protocol.V1.Branch>? stored) =>
        IsMarked(branch, volume) || stored?.Any(b => b.Volume == volume) == true;

    /// <summary>The status without the requests that the operator has not made. They would be sent to the cluster's storage.</summary>
    public static DatabaseBranchStatus TrustedStatus(DatabaseBranch branch)
    {
        var status = branch.Status ?? new DatabaseBranchStatus();
        return branch.IsCrossNamespace()
            ? status with { Next = status.Next is { } next && IsMarked(branch, next.VolumeId) ? next : null, Detach = null }
            : status;
    }
}
