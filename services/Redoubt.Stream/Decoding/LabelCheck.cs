using System.Text;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Events.Values;
using Redoubt.Streaming.Progress;
using Redoubt.Wal;

namespace Redoubt.Streaming.Decoding;

/// <summary>
/// Finds unknown enum labels in a table's changes. The catalog shows no trace of a label that was added, used and renamed between two
/// polls.
/// </summary>
/// <param name="columns">For each enum column, its labels and the LSN up to which another label may have had that name.</param>
internal sealed class LabelCheck(TableShape shape, (int Place, Dictionary<string, Lsn> Labels)[] columns)
{
    /// <summary>NAMEDATALEN bytes of any encoding are at most twice as many UTF-16 units.</summary>
    private const int LongestLabel = 128;

    private readonly Field[] _fields = new Field[2 * shape.Columns.Count];

    /// <returns>Null if the table needs no check.</returns>
    public static LabelCheck? Of(TableShape shape, TableState? table)
    {
        if (table is not { IsLeaving: false, Layout: { } layout })
        {
            return null;
        }

        var columns = layout.Columns.Take(shape.Columns.Count).Index().Where(entry => entry.Item.IsEnum)
            .Select(entry => (entry.Index, LabelsOf(entry.Item, layout, table.NewLabels))).ToArray();
        return columns.Length == 0 ? null : new LabelCheck(shape, columns);
    }

    /// <summary>Checks an insert, an update or a delete whose LSN is <paramref name="record"/>.</summary>
    public bool HasUnknown(ReadOnlySpan<byte> change, Lsn record)
    {
        Span<Field> before = _fields.AsSpan(0, _fields.Length / 2), after = _fields.AsSpan(before.Length);
        var old = PgOutput.ReadChange(change, shape.Id, before, after);
        return (old != OldTuple.None && HasUnknown(change, before, record))
            || (PgOutput.KindOf(change) != PgOutputKind.Delete && HasUnknown(change, after, record));
    }

    private bool HasUnknown(ReadOnlySpan<byte> change, ReadOnlySpan<Field> row, Lsn record)
    {
        Span<char> buffer = stackalloc char[LongestLabel];
        foreach (var (place, labels) in columns)
        {
            if (row[place] is not { IsNull: false, IsUnchanged: false } field)
            {
                continue;
            }

            var bytes = change.Slice(field.Offset, field.Length);
            bool isKnown = (Encoding.UTF8.TryGetChars(bytes, buffer, out int length)
                    && labels.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(buffer[..length], out var until))
                || labels.TryGetValue(LenientUtf8.Decode(bytes), out until);
            if (!isKnown || record < until)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>A label can have taken the name only of one that was no later in the layout, and before the layout had that one.</summary>
    private static Dictionary<string, Lsn> LabelsOf(LayoutColumn column, TableLayout layout, IReadOnlyDictionary<string, Lsn>? added)
    {
        string[] keys = column.Labels?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];
        var times = keys.Select(key => (Key: key, At: added?.GetValueOrDefault(key) ?? default)).ToList();
        var late = times.FindAll(label => label.At.IsValid);
        return times.ToDictionary(
            label => layout.Types[label.Key]!,
            label => late.Where(other => other.Key != label.Key && other.At <= label.At).Select(other => other.At).DefaultIfEmpty().Max(),
            StringComparer.Ordinal);
    }
}
