using Redoubt.Streaming.Events.Values;

namespace Redoubt.Streaming.Events;

/// <summary>The JSON object of a row or a key, in a reused buffer.</summary>
internal sealed class EncodedRow
{
    private readonly ByteBuffer _json = new();
    private readonly Dictionary<int, ValueForm> _unusual = [];

    public ReadOnlySpan<byte> Json => _json.Written;

    /// <summary>The values that do not fit their column's schema, by the column's index in the table. It is usually empty.</summary>
    public IReadOnlyDictionary<int, ValueForm> Unusual => _unusual;

    public void Encode(RowLayout layout, ReadOnlySpan<byte> data, ReadOnlySpan<Field> fields)
    {
        var json = _json;
        json.Clear();
        _unusual.Clear();
        json.Write((byte)'{');
        foreach (var (column, place, lead) in layout.Columns)
        {
            json.Write(lead);
            var field = fields[place];
            ValueForm form;
            if (field.IsNull)
            {
                json.Write("null"u8);
                form = new ValueForm { IsMissing = column.IsKey };
            }
            else
            {
                form = field.IsUnchanged
                    ? Placeholders.Write(json, column.Type)
                    : ValueWriter.Write(json, column.Type, data.Slice(field.Offset, field.Length));
            }

            if (form != default)
            {
                _unusual[place] = form;
            }
        }

        json.Write((byte)'}');
    }
}
