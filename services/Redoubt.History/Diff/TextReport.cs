using System.Text;
using Redoubt.History.Rows;
using Redoubt.History.Schemas;
using Redoubt.Processes;

namespace Redoubt.History.Diff;

/// <summary>Writes <c>diff</c> as text: every count, and a bounded sample of rows and definitions.</summary>
/// <param name="limit">The most rows of a table, lines of a definition, sequences and large objects to show; 0: all.</param>
internal sealed class TextReport(Stream output, int limit) : IDiffReport
{
    public const int DefaultLimit = 20;

    /// <summary>The number of rows that are aligned at once.</summary>
    private const int Page = 1000;

    private readonly StreamWriter _text = new(output, new UTF8Encoding(false), leaveOpen: true);
    private readonly int _most = limit == 0 ? int.MaxValue : limit;
    private string _heading = "";
    private bool _hasText;

    public Task AddAsync(StatePair states, CancellationToken cancellation)
    {
        _heading = "";
        return SectionAsync($"Database {Printable.Text(states.Name)} was {states.Change}.\n");
    }

    public async Task AddAsync(DatabaseDiff diff, CancellationToken cancellation)
    {
        _heading = $"Database {Printable.Text(diff.States.Name)}\n\n";
        if (diff.Schema.Count > 0)
        {
            await SectionAsync($"Schema: {Plural.Of(diff.Schema.Count, "change")}\n{string.Concat(diff.Schema.Select(Describe))}");
        }

        foreach (var pair in diff.Tables)
        {
            await TableAsync(pair, diff.RowsAsync(pair, cancellation));
        }

        static string Position((long Value, bool IsCalled)? at) =>
            at is var (value, isCalled) ? $"{value}{(isCalled ? "" : " (unused)")}" : "new";
        await ListAsync(
            "Sequences", [.. diff.Sequences.Select(one => $"~ {one.Sequence.Display}: {Position(one.Before)} → {Position(one.After)}")]);
        await ListAsync("Large objects", [.. diff.LargeObjects.Select(one => $"{Sign(one.Change)} {one.Oid}")]);
    }

    public async Task EndAsync(IReadOnlyList<SchemaChange> shared, CancellationToken cancellation)
    {
        if (shared.Count > 0)
        {
            _heading = "";
            await SectionAsync($"Roles and settings: {Plural.Of(shared.Count, "change")}\n{string.Concat(shared.Select(Describe))}");
        }

        await _text.WriteAsync(_hasText ? "" : "No difference.\n");
        await _text.FlushAsync(cancellation);
    }

    public ValueTask DisposeAsync() => _text.DisposeAsync();

    private static char Sign(string change) => change switch { "created" => '+', "dropped" => '-', _ => '~' };

    /// <summary>For a changed definition, only the lines that differ. If just their order differs, all lines.</summary>
    private static List<string> Lines(SchemaChange change)
    {
        static string[] Split(string? sql) =>
            [.. (sql ?? "").Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.TrimEnd(','))];
        var (before, after) = (Split(change.Before), Split(change.After));
        if (change.Change is "created" or "dropped")
        {
            return [.. (change.After ?? change.Before ?? "").Split('\n', StringSplitOptions.RemoveEmptyEntries)];
        }

        bool isReordered = before.ToHashSet().SetEquals(after) && !before.SequenceEqual(after);
        return
        [
            .. (isReordered ? before : before.Except(after)).Select(line => $"- {line.Trim()}"),
            .. (isReordered ? after : after.Except(before)).Select(line => $"+ {line.Trim()}"),
        ];
    }

    private string Describe(SchemaChange change) =>
        $"  {Sign(change.Change)} {Printable.Text(change.Subject)}"
        + $"{(change.EarlierName is null ? "" : $" (renamed from {Printable.Text(change.EarlierName)})")}\n"
        + Bounded(Lines(change), "      ");

    private string Bounded(List<string> lines, string indent) =>
        string.Concat(lines.Take(_most).Select(line => $"{indent}{Printable.Text(line.Replace('\t', ' '))}\n"))
        + (lines.Count > _most ? $"{indent}… and {Plural.Of(lines.Count - _most, "more line")} (--limit 0 shows all)\n" : "");

    private Task ListAsync(string title, List<string> lines) =>
        lines.Count == 0 ? Task.CompletedTask : SectionAsync($"{title}: {Plural.Of(lines.Count, "change")}\n{Bounded(lines, "  ")}");

    private async Task TableAsync(TablePair pair, IAsyncEnumerable<RowChange> rows)
    {
        var grid = new RowGrid(pair);
        RowCounts counts = default;
        await foreach (var row in rows)
        {
            if (counts.All == 0)
            {
                string kind = pair.Table.Kind == 'm' ? "Materialized view" : "Table";
                string remark = pair switch { { Before: null } => " (new)", { After: null } => " (gone)", _ => "" };
                await SectionAsync($"{kind} {Printable.Text(pair.Table.Display)}{remark}\n");
            }

            counts = counts.With(row);
            if (limit == 0 || counts.All <= limit)
            {
                grid.Add(row);
            }

            await _text.WriteAsync(grid.Count == Page ? grid.Take() : "");
        }

        if (counts.All > 0)
        {
            string more = limit > 0 && counts.All > limit
                ? $"    … and {Plural.Of(counts.All - limit, "more row")} (--limit 0 shows all)\n"
                : "";
            await _text.WriteAsync($"{grid.Take()}{more}  {counts}\n");
        }
    }

    private async Task SectionAsync(string text)
    {
        await _text.WriteAsync($"{(_hasText ? "\n" : "")}{_heading}{text}");
        _heading = "";
        _hasText = true;
    }
}
