using System.Globalization;
using Redoubt.Control.Streams;

namespace Redoubt.Control.Upgrades;

/// <summary>Something that an upgrade changes or cannot carry over.</summary>
/// <param name="Kind">One of <see cref="UpgradeFindingKinds"/>.</param>
/// <param name="Message">One sentence that names the objects and says what happens to them.</param>
public sealed record UpgradeFinding(string Kind, string Message)
{
    private const int MostNames = 10;

    /// <summary>A sentence that ends with some names and the number of the others; null when there is no name.</summary>
    public static UpgradeFinding? Of(string kind, string what, IEnumerable<string> names)
    {
        var all = names.Distinct().Order(StringComparer.Ordinal).ToList();
        string some = string.Concat(string.Join(", ", all.Take(MostNames)).Select(c => char.IsControl(c) ? '?' : c));
        string more = all.Count > MostNames ? string.Create(CultureInfo.InvariantCulture, $" and {all.Count - MostNames} more") : "";
        return all.Count == 0 ? null : new(kind, $"{what}: {some}{more}.");
    }

    /// <summary>The user's replication slots. A change stream's own is covered by the finding about streams.</summary>
    public static UpgradeFinding? OfSlots(IEnumerable<string> slots) => Of(
        UpgradeFindingKinds.Slots,
        "These replication slots are dropped",
        slots.Where(slot => !slot.StartsWith(StreamDefinition.SlotPrefix, StringComparison.Ordinal)));
}
