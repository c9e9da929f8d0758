using System.Text;
using Redoubt.Control.History;
using Redoubt.Control.Values;
using Redoubt.History.Rows;
using Redoubt.History.Schemas;
using Redoubt.History.Servers;

namespace Redoubt.History.Diff;

/// <summary>Compares databases and prints the result. The output waits in a file, so a refusal never leaves half a script.</summary>
internal sealed class DiffRun(HistoryRequest request, Terminal terminal, string scratch)
{
    private bool _hasTable;

    /// <summary>The earlier and the later LSN, for JSON.</summary>
    public (string From, string To) Lsns { get; init; } = ("", "");

    /// <summary>The differences outside the databases, such as roles. A script only names them.</summary>
    public IReadOnlyList<SchemaChange> Shared { get; init; } = [];

    /// <exception cref="HistoryException">No database has the table, or no script can express the difference.</exception>
    public async Task RunAsync(IReadOnlyList<StatePair> databases, CancellationToken cancellation)
    {
        string path = Path.Combine(scratch, $"redoubt-diff-{Guid.NewGuid():N}");
        await using var spool = new FileStream(path, new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            BufferSize = 1 << 16,
        });
        File.Delete(path);
        StatePair[] chosen = [.. databases.Where(states => states.Change is null || request.Table is null || request.Database is not null)];
        await (request.Output == HistoryOutput.Sql ? ScriptAsync(chosen, spool, cancellation) : ReportAsync(chosen, spool, cancellation));
        if (request.Table is not null && !_hasTable && chosen.All(states => states.Change is null))
        {
            throw new HistoryException(
                $"Neither state has a table {UserText.Quote(request.Table)}"
                + $"{(request.Database is null ? "" : $" in database {UserText.Quote(request.Database)}")}",
                "write its name as in SQL, such as orders or sales.\"Order Lines\".");
        }

        spool.Position = 0;
        await spool.CopyToAsync(terminal.Output, cancellation);
        await terminal.Output.FlushAsync(cancellation);
    }

    private async Task ReportAsync(StatePair[] databases, Stream output, CancellationToken cancellation)
    {
        await using IDiffReport report = request.Output == HistoryOutput.Json
            ? new JsonReport(output, Lsns.From, Lsns.To)
            : new TextReport(output, request.Limit ?? TextReport.DefaultLimit);
        foreach (var states in databases)
        {
            await using var diff = await OpenAsync(states, cancellation);
            if (states.Change is not null)
            {
                await report.AddAsync(states, cancellation);
            }
            else if (diff is not null)
            {
                await report.AddAsync(diff, cancellation);
            }
        }

        await report.EndAsync(Shared, cancellation);
    }

    private async Task ScriptAsync(StatePair[] databases, Stream output, CancellationToken cancellation)
    {
        await using var text = new StreamWriter(output, new UTF8Encoding(false), leaveOpen: true);
        DatabaseDiff? only = null;
        try
        {
            List<StatePair> differing = [];
            foreach (var states in databases)
            {
                var diff = await OpenAsync(states, cancellation);
                await using var surplus = only is null ? null : diff;
                only ??= diff;
                if (states.Change is not null || (diff is not null && await diff.DiffersAsync(cancellation)))
                {
                    differing.Add(states);
                }
                else if (diff is not null && only == diff)
                {
                    only = null;
                    await diff.DisposeAsync();
                }
            }

            if (differing.Count > 1)
            {
                throw new HistoryException(
                    "A script is for one database, and several differ",
                    $"add --database with one of {string.Join(", ", differing.Select(states => UserText.Quote(states.Name)))}.");
            }

            if (differing is [{ Change: not null } whole])
            {
                throw Rehearsal.Refusal($"database {whole.Name}", $"it was {whole.Change}");
            }

            List<string> notes = [.. Shared.Select(change => $"Not in the script: {change.Subject} ({change.Change}).")];
            await text.WriteAsync(only is null && notes.Count == 0
                ? "-- No difference.\n"
                : string.Concat(notes.Select(note => $"{SqlText.Comment(note)}\n")));
            if (only is not null)
            {
                var script = new DiffScript(only, text, cancellation);
                await script.WriteAsync();
                notes.AddRange(script.Notes);
            }

            notes.ForEach(Note);
        }
        finally
        {
            await (only?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
    }

    private void Note(string text) => terminal.Notes.WriteLine(Printable.Text(text));

    /// <summary>Opens the comparison of one database, and notes what it cannot show.</summary>
    private async Task<DatabaseDiff?> OpenAsync(StatePair states, CancellationToken cancellation)
    {
        var diff = states.Change is null ? await DatabaseDiff.OpenAsync(states, request.Table, cancellation) : null;
        _hasTable |= diff is not null;
        foreach (var tables in (diff?.NotCompared ?? []).GroupBy(one => one.Reason, one => one.Table.Display))
        {
            Note($"The rows of {tables.Key} tables are not compared, in database {states.Name}: {string.Join(", ", tables)}.");
        }

        foreach (var pair in (diff?.Tables ?? []).Where(pair => pair.UnknownColumns.Count > 0 && request.Output != HistoryOutput.Sql))
        {
            Note($"Table {pair.Table.Display} was rewritten, so the first values of its new column {pair.UnknownColumns[0].Name} "
                + "are not known; all its rows are listed, with NULL as the earlier value.");
        }

        if (diff is { IsWhole: true } && await diff.ElsewhereAsync(cancellation) is [_, ..] elsewhere)
        {
            Note("An extension keeps rows of these tables elsewhere, so only its storage is compared, and a row that it has moved counts "
                + $"as deleted or inserted, in database {states.Name}: {string.Join(", ", elsewhere)}.");
        }

        if (diff is { Returned: [_, ..] returned })
        {
            Note("Sequences that went back only by their reserved values, as at a clean stop, count as unchanged, in database "
                + $"{states.Name}: {string.Join(", ", returned.Select(one => one.Sequence.Display))}.");
        }

        return diff;
    }
}
