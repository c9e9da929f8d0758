using System.Globalization;
using k8s.Models;

namespace Redoubt.Operator.Planning.Moves;

/// <summary>
/// The disks of one copy, each identified by the name that its claim and pod share. Each move adds a disk, whose name is the copy's first
/// name with the suffix -m1, -m2, and so on. The claims' names, roles and <see cref="MemberProof"/>s are the only record of a move
/// (docs/decisions/0257).
/// </summary>
/// <param name="Holder">The disk that holds the copy now. Its claim may not exist yet.</param>
/// <param name="Successor">The disk that the copy moves to; null: none.</param>
/// <param name="Leaving">Earlier holders, and successors that were given up.</param>
internal sealed record CopyDisks(string Holder, string? Successor, IReadOnlyList<string> Leaving)
{
    private const string Infix = "-m";

    /// <summary>The name for another successor.</summary>
    public string NextName => string.Create(
        CultureInfo.InvariantCulture, $"{FirstName(Holder)}{Infix}{Leaving.Append(Holder).Append(Successor ?? Holder).Max(NumberOf) + 1}");

    /// <summary>
    /// Finds the disks of each copy of one volume. A copy that has lost both its claim and its pod keeps the name that it has in
    /// <paramref name="known"/>. Its move number must not go back, or a pool could not match a claim from an older backup to the copy.
    /// </summary>
    public static List<CopyDisks> Of(
        string cluster, int generation, int copies, IEnumerable<V1PersistentVolumeClaim> claims, IEnumerable<V1Pod> pods,
        IEnumerable<string>? known = null)
    {
        var claimsOf = ByCopy(claims.Select(claim => claim.Metadata));
        var podsOf = ByCopy(pods.Select(pod => pod.Metadata));
        return
        [
            .. Enumerable.Range(0, copies).Select(index => Names.StoragePod(cluster, index, generation))
                .Select(first => Of(
                    known?.FirstOrDefault(name => FirstName(name) == first) ?? first, [.. claimsOf[first]], [.. podsOf[first]])),
        ];
    }

    /// <summary>The name without the number of a move.</summary>
    public static string FirstName(string name) => NumberOf(name) > 0 ? name[..name.LastIndexOf(Infix, StringComparison.Ordinal)] : name;

    private static CopyDisks Of(string last, List<V1ObjectMeta> claims, List<V1ObjectMeta> pods)
    {
        string? successor = claims.FindLast(c => c.Label(Names.RoleLabel) == Names.Successor && c.DeletionTimestamp is null)?.Name;

        // The holder is the best-ranked claim with the storage role. Failing that, it is the successor, then the newest storage pod, and
        // finally the last known name.
        string holder = claims.OrderBy(claim => MemberProof.Rank(claim, claims)).LastOrDefault(IsHolder)?.Name
            ?? successor ?? pods.FindLast(IsHolder)?.Name ?? last;
        successor = successor is not null && NumberOf(successor) > NumberOf(holder) ? successor : null;
        return new(holder, successor, [.. claims.Concat(pods).Select(disk => disk.Name).Except([holder, successor ?? holder])]);

        static bool IsHolder(V1ObjectMeta disk) => disk.Label(Names.RoleLabel) == Names.Storage;
    }

    private static ILookup<string, V1ObjectMeta> ByCopy(IEnumerable<V1ObjectMeta> all) =>
        all.OrderBy(disk => NumberOf(disk.Name)).ToLookup(disk => FirstName(disk.Name));

    /// <summary>The number of a move in a name; 0: it has none.</summary>
    public static int NumberOf(string name) => name.LastIndexOf(Infix, StringComparison.Ordinal) is >= 0 and var at
        && int.TryParse(name.AsSpan(at + Infix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : 0;
}
