using System.Text;
using Redoubt.History.Rows;
using Redoubt.Processes;

namespace Redoubt.History.Diff;

/// <summary>Aligns the rows of one table as text. For a wide table it shows the key, the changed columns and the first others.</summary>
internal sealed class RowGrid(TablePair pair)
{
    private const int MostColumns = 12;

    private readonly List<(char Sign, string[] Cells)> _rows = [];
    private readonly SortedSet<int> _changed = [];

    public int Count => _rows.Count;

    public void Add(RowChange row)
    {
        string[] cells = new string[pair.Columns.Count];
        for (int i = 0; i < cells.Length; i++)
        {
            if (row is ({ } before, { } after) && before.Values[i] != after.Values[i])
            {
                _changed.Add(i);
                cells[i] = Printable.Update(before.Values[i], after.Values[i]);
            }
            else
            {
                cells[i] = Printable.Value((row.After ?? row.Before)!.Values[i]);
            }
        }

        _rows.Add((row switch { { Before: null } => '+', { After: null } => '-', _ => '~' }, cells));
    }

    /// <summary>Formats the rows that were added so far, and clears them.</summary>
    public string Take()
    {
        if (_rows.Count == 0)
        {
            return "";
        }

        int[] shown = [.. pair.Key.Union(_changed).Union(Enumerable.Range(0, pair.Columns.Count)).Take(MostColumns).Order()];
        _rows.Insert(0, (' ', [.. pair.Columns.Select(column => Printable.Text(column.Name))]));
        int[] widths = [.. shown.Select(i => _rows.Max(row => row.Cells[i].Length))];
        var lines = new StringBuilder();
        foreach (var (sign, cells) in _rows)
        {
            lines.Append($"  {sign} {string.Join("  ", shown.Select((i, at) => cells[i].PadRight(widths[at])))}".TrimEnd()).Append('\n');
        }

        if (shown.Length < pair.Columns.Count)
        {
            lines.Append("    … and ").Append(Plural.Of(pair.Columns.Count - shown.Length, "more column")).Append(" (-o json has all)\n");
        }

        _rows.Clear();
        _changed.Clear();
        return lines.ToString();
    }
}
