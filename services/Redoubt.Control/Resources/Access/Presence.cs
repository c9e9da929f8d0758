using System.Text.Json.Nodes;

namespace Redoubt.Control.Resources;

/// <summary>The values of <c>ensure</c> in the entries of roles, databases, schemas and extensions.</summary>
internal static class Presence
{
    public const string Present = "present";
    public const string Absent = "absent";

    /// <summary>
    /// Removes the entries with <c>ensure: absent</c> from a spec that a restore copies. The new cluster would otherwise drop what may be
    /// the reason for the restore.
    /// </summary>
    public static JsonNode WithoutAbsent(JsonNode spec)
    {
        var copy = spec.DeepClone();
        RemoveAbsent(copy["roles"]);
        RemoveAbsent(copy["databases"]);
        foreach (var database in (copy["databases"]?.AsArray() ?? []).Append(copy["database"]))
        {
            RemoveAbsent(database?["schemas"]);
            RemoveAbsent(database?["extensions"]);
        }

        return copy;
    }

    private static void RemoveAbsent(JsonNode? list) =>
        _ = list?.AsArray().RemoveAll(entry => entry is JsonObject fields && fields["ensure"]?.ToString() == Absent);
}
