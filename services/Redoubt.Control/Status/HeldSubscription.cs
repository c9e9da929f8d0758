using Redoubt.Control.Values;

namespace Redoubt.Control.Status;

/// <summary>A subscription that was disabled because its cluster is a copy, and that nobody has released since.</summary>
public sealed record HeldSubscription(string Database, string Name)
{
    private const int MostNamed = 20;

    /// <summary>Whether it has lost its slot name and its connection. An earlier release only disabled it.</summary>
    public bool Detached { get; init; }

    /// <summary>Describes which subscriptions are held back and how to release them, without a final full stop.</summary>
    /// <param name="held">At least one.</param>
    public static string Describe(IReadOnlyList<HeldSubscription> held)
    {
        var names = held.Take(MostNamed).Select(s => $"{UserText.Quote(s.Name)} in database {UserText.Quote(s.Database)}");
        var more = held.Count > MostNamed ? $" and {held.Count - MostNamed} more" : "";
        if (held.All(s => s.Detached))
        {
            return "This cluster is a copy, so its subscriptions are held back (detached from their publishers): "
                + $"{string.Join(", ", names)}{more}. DROP SUBSCRIPTION is safe. "
                + "If this cluster replaces the original, reconnect them as docs/operating/restored-copies.md describes";
        }

        return $"This cluster is a copy, so its subscriptions are held back (disabled): {string.Join(", ", names)}{more}. "
            + "They name the original's replication slots. Release one with ALTER SUBSCRIPTION name ENABLE, in its database; "
            + "before you drop one, run ALTER SUBSCRIPTION name SET (slot_name = NONE)";
    }
}
