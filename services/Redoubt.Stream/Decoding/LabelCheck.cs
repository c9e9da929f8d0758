using System.Text;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Events.Values;
using Redoubt.Streaming.Progress;

namespace Redoubt.Streaming.Decoding;

/// <summary>
/// Finds enum labels in a table's changes that its layout lacks. No catalog tells of a label that was added, used and renamed between
/// two looks at it.
/// </summary>
internal sealed class LabelCheck
{
    /// <summary>NAMEDATALEN bytes of any encoding are at most twice as many UTF-16 units.</summary>
    private const int LongestLabel = 128;

    private readonly uint _relation;
    private readonly int[] _places;
    private readonly Field[] _fields;
    private readonly HashSet<string>.AlternateLookup<ReadOnlySpan<char>> _labels;

    private LabelCheck(TableShape shape, TableLayout layout, int[] places)
    {
        (_relation, _places, _fields) = (shape.Id, places, new Field[2 * shape.Columns.Count]);
        _labels = layout.Types.Values.OfType<string>().ToHashSet(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();
    }

    /// <returns>Null if there is nothing to find.</returns>
    public static LabelCheck? Of(TableShape shape, TableState? table)
    {
        if (table is not { IsLeaving: false, Layout: { } layout })
        {
            return null;
        }

        int[] places = [.. layout.Columns.Take(shape.Columns.Count).Index().Where(entry => entry.Item.IsEnum).Select(entry => entry.Index)];
        return places.Length == 0 ? null : new LabelCheck(shape, layout, places);
    }

    /// <param name="change">An insert or an update.</param>
    public bool HasUnknown(ReadOnlySpan<byte> change)
    {
        var after = _fields.AsSpan(_fields.Length / 2);
        _ = PgOutput.ReadChange(change, _relation, _fields.AsSpan(0, after.Length), after);
        Span<char> label = stackalloc char[LongestLabel];
        foreach (int place in _places)
        {
            if (after[place] is { IsNull: false, IsUnchanged: false } field
                && !(Encoding.UTF8.TryGetChars(change.Slice(field.Offset, field.Length), label, out int length)
                    && _labels.Contains(label[..length]))
                && !_labels.Contains(LenientUtf8.Decode(change.Slice(field.Offset, field.Length))))
            {
                return true;
            }
        }

        return false;
    }
}
