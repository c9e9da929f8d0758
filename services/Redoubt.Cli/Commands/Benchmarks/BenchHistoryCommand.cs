using System.CommandLine;
using Redoubt.Tools.Bench.History;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>./redoubt bench history</c>.</summary>
internal static class BenchHistoryCommand
{
    private const int MostRows = 10_000_000, MostSeconds = 86_400, LeastWindowMiB = 64, MostTurns = 1000;

    public static Command Create()
    {
        var sizes = NumbersOption.Create("--mib", "Sizes of the table in which rows are deleted, in MiB.", BenchCommand.MostMiB, 100, 5120);
        var rows = Number("--rows", "Rows of the transaction that is undone.", 10_000, MostRows);
        var table = Number("--table-mib", "Size of the table that is dropped, in MiB.", 100, BenchCommand.MostMiB);
        var wal = Number("--wal-mib", "WAL that history searches, in MiB.", 5120, BenchCommand.MostMiB);
        var fill = Number("--fill-seconds", "How long pgbench fills the window before the rates are measured.", 60, MostSeconds);
        var limit = new Option<int>("--window-mib")
        {
            Description = "Measure a window of 24h that is at this size limit, in MiB. A default window has 1024 on each of six copies.",
        }.Within(LeastWindowMiB, BenchCommand.MostMiB);
        var turns = Number("--turns", "How often each side's commits are measured, for --seconds.", HistoryBench.Runs, MostTurns);
        var (seconds, scale) = (BenchCommand.Seconds(4), BenchCommand.Scale(10));
        var part = new Option<string[]>("--part")
        {
            Description = "Run one part, or several if repeated. mistakes: undo and table recovery; wal: history and branches in a long "
                + "window; window: commits and cold reads with a full window and without one.",
        };
        part.AcceptOnlyFromAmong([.. HistoryBench.Parts]);
        const string Does = "Measure undo and table recovery against stock point-in-time recovery, and what a history window costs.";
        Option[] own = [sizes, rows, table, wal, fill, limit, turns, seconds, scale, part];
        var command = BenchCommand.Make("history", Does, "history --mib 100 --wal-mib 512", own, (options, parsed, cancellation) =>
        {
            var parts = parsed.GetValue(part) is { Length: > 0 } given ? given : HistoryBench.Parts;
            parsed.WarnNoEffect("without --part mistakes", parts.Contains(HistoryBench.Mistakes) ? [] : [sizes, rows, table]);
            parsed.WarnNoEffect("without --part wal", parts.Contains(HistoryBench.Wal) ? [] : [wal]);
            parsed.WarnNoEffect("without --part window", parts.Contains(HistoryBench.Window) ? [] : [fill, limit, turns, seconds, scale]);
            return HistoryBench.RunAsync(
                options with { MiB = parsed.GetValue(sizes)!.Values, Seconds = parsed.GetValue(seconds), Scale = parsed.GetValue(scale) },
                new HistoryBenchOptions(parts, parsed.GetValue(rows), parsed.GetValue(table), parsed.GetValue(wal), parsed.GetValue(fill))
                {
                    WindowMiB = parsed.IsGiven(limit) ? parsed.GetValue(limit) : null,
                    Turns = parsed.GetValue(turns),
                },
                cancellation);
        }, BenchCommand.Rounds(1));

        // Six copies of the default sizes need 90 GiB of one disk.
        command.Options.OfType<Option<int>>().Single(option => option.Name == "--copies").DefaultValueFactory = _ => 1;
        return command;
    }

    private static Option<int> Number(string name, string description, int usual, int most) =>
        new Option<int>(name) { Description = description, DefaultValueFactory = _ => usual }.Within(1, most);
}
