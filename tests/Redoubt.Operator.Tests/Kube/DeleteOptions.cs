using System.Text.Json.Nodes;

namespace Redoubt.Operator.Tests.Kube;

/// <summary>The body of a deletion.</summary>
/// <param name="GracePeriodSeconds">Seconds that a pod gets; null: its own terminationGracePeriodSeconds.</param>
/// <param name="Uid">Only the object with this UID; null: whichever has the name.</param>
internal sealed record DeleteOptions(long? GracePeriodSeconds = null, string? Uid = null)
{
    /// <summary>Foreground, Background or Orphan; null: the kind's default.</summary>
    public string? Propagation { get; init; }

    public JsonObject ToJson() => new()
    {
        ["gracePeriodSeconds"] = GracePeriodSeconds, ["preconditions"] = new JsonObject { ["uid"] = Uid },
        ["propagationPolicy"] = Propagation,
    };
}
