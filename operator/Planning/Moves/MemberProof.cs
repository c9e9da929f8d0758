using System.Globalization;
using k8s.Models;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Moves;

/// <summary>
/// A claim's record that its disk was seen as a member: the claim's uid, and the configuration's generation. A claim that comes back from
/// a backup has another uid, so its record only says how old it is (docs/decisions/0284).
/// </summary>
internal static class MemberProof
{
    private const string Annotation = "redoubt.dev/member";

    public static bool IsOn(V1PersistentVolumeClaim? claim) =>
        claim is not null && Read(claim.Metadata) is { } proof && proof.Uid == claim.Uid();

    /// <summary>Highest for a proven claim, and 0 for one without a record.</summary>
    /// <param name="claim">One of <paramref name="all"/>.</param>
    /// <param name="all">The claims of one copy. One that a pool has made to follow a move has the record of its predecessor.</param>
    public static long Rank(V1ObjectMeta claim, List<V1ObjectMeta> all) => Read(claim) switch
    {
        null => 0,
        var (uid, generation) => all.Exists(each => each.Uid == uid) ? long.MaxValue : generation,
    };

    public static PlanStep.Annotate Record(CopyState member) => new(
        ResourceType.Claims, ObjectKey.Of(member.Claim!),
        new Dictionary<string, string>
        {
            [Annotation] = string.Create(CultureInfo.InvariantCulture, $"{member.Claim!.Uid()} {member.Segment(0)?.Generation ?? 0}"),
        },
        "its disk is a member");

    private static (string Uid, long Generation)? Read(V1ObjectMeta claim) =>
        claim.Annotation(Annotation)?.Split(' ') is [var uid, var text]
        && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long generation) ? (uid, generation) : null;
}
