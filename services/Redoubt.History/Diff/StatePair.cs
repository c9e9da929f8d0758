using Redoubt.History.Changes;
using Redoubt.History.Servers;

namespace Redoubt.History.Diff;

/// <summary>One database in the two states that are compared.</summary>
/// <param name="Before">Null if the database does not exist yet. Writing a script may modify it, so it must be a throwaway.</param>
/// <param name="After">Null if the database has been dropped.</param>
internal sealed record StatePair(Database? Before, Database? After, ChangedBlocks Changed)
{
    /// <summary>The later name, if the database still exists.</summary>
    public string Name => (After ?? Before)!.Name;

    public bool AreUnrelated { get; init; }

    /// <summary>A branch's script has run before both states, so any value may have been derived from a masked one.</summary>
    public bool IsMasked { get; init; }

    /// <summary>What has become of the database itself: <c>created</c>, <c>dropped</c> or null.</summary>
    public string? Change => ChangeOf(Before, After);

    /// <summary><c>created</c> or <c>dropped</c> for anything that only one state has; otherwise null.</summary>
    public static string? ChangeOf(object? before, object? after) => (before, after) switch
    {
        (null, _) => "created",
        (_, null) => "dropped",
        _ => null,
    };

    /// <summary>Throws if <see cref="IsMasked"/>. Call it before a script writes any data, with a description of that data.</summary>
    public void RefuseIfMasked(string data)
    {
        if (IsMasked)
        {
            throw new HistoryException(
                $"The SQL would write {data}, whose values may come from what a branch's script has masked",
                "run the original statements instead, or add --with-script if that script masks nothing.");
        }
    }
}
