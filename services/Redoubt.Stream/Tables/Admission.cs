using Redoubt.Streaming.Progress;
using Redoubt.Wal;

namespace Redoubt.Streaming.Tables;

/// <summary>
/// Tables that are ready for their snapshot: every transaction that commits from <paramref name="From"/> on publishes them.
/// </summary>
/// <param name="Tables">With the membership for which that is true.</param>
/// <param name="Pin">The stream's pin, at which its position is; null: the snapshot makes one.</param>
internal sealed record Admission(IReadOnlyList<WantedTable> Tables, Lsn From, Lsn? Pin = null)
{
    /// <summary>By OID, as they were before the first change of any transaction that commits from <see cref="From"/> on.</summary>
    public Dictionary<uint, TableLayout> Layouts { get; init; } = [];

    /// <summary>
    /// Whether the layout at a table's pin is right for the earlier changes of transactions that are open there. Those are decoded with
    /// the types of their time, and altering a type does not wait for them.
    /// </summary>
    public bool Proves(TableState planned) => Layouts.TryGetValue(planned.Oid, out var before) && before.HasTypesOf(planned.Layout!);
}
