using System.CommandLine;
using Redoubt.Tools.Bench.Sizes;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>./redoubt bench size</c>.</summary>
internal static class BenchSizeCommand
{
    private const int MostTables = 1_000_000, LeastDenseMiB = 32, MostDenseMiB = 4096, LeastHotSeconds = 12, MostSeconds = 86_400;

    public static Command Create()
    {
        var sizes = NumbersOption.Create("--mib", "Sizes of the database, in MiB.", BenchCommand.MostMiB, 3072, 30_720);
        var tables = NumbersOption.Create("--tables", "Numbers of tables.", MostTables, 2000, 20_000);
        var archived = NumbersOption.Create("--archive-mib", "Sizes of the archived database, in MiB.", BenchCommand.MostMiB, 512, 5120);
        var dense = Number("--table-mib", "Size of the table that is dropped, or read from the archive, in MiB.", 600)
            .Within(LeastDenseMiB, MostDenseMiB);
        var hot = Number("--hot-seconds", "How long a hundredth of the last size is updated.", 3600).Within(LeastHotSeconds, MostSeconds);
        var idle = Number("--seconds", "How long the idle cost is measured.", 60).Within(1, MostSeconds);
        var part = new Option<string[]>("--part")
        {
            Description = "Run one part, or several if repeated. pages and tables: starts, undo, backup, restore and idle cost; "
                + "garbage: a dropped table and hot updates; archive: undo and reads through to a base backup.",
        };
        part.AcceptOnlyFromAmong([.. SizeBench.Parts]);
        const string Does = "Measure what depends on the number of pages or tables. Each size is compared with the first.";
        Option[] own = [sizes, tables, archived, dense, hot, idle, part];
        var command = BenchCommand.Make("size", Does, "size --part tables --tables 200,2000", own, (options, parsed, cancellation) =>
        {
            var parts = parsed.GetValue(part) is { Length: > 0 } given ? given : SizeBench.Parts;
            void Needs(Option option, params string[] some) =>
                parsed.WarnNoEffect($"without --part {string.Join(" or ", some)}", some.Any(parts.Contains) ? [] : [option]);
            Needs(sizes, SizeBench.Pages, SizeBench.Garbage);
            Needs(tables, SizeBench.Tables);
            Needs(archived, SizeBench.Archive);
            Needs(dense, SizeBench.Garbage, SizeBench.Archive);
            Needs(hot, SizeBench.Garbage);
            Needs(idle, SizeBench.Pages, SizeBench.Tables);
            return SizeBench.RunAsync(
                options with { MiB = parsed.GetValue(sizes)!.Values, Seconds = parsed.GetValue(idle) },
                new SizeBenchOptions(
                    parts, parsed.GetValue(tables)!.Values, parsed.GetValue(archived)!.Values, parsed.GetValue(dense),
                    parsed.GetValue(hot)),
                cancellation);
        });

        // Six copies would load the default sizes for an hour.
        command.Options.OfType<Option<int>>().Single(option => option.Name == "--copies").DefaultValueFactory = _ => 1;
        return command;
    }

    private static Option<int> Number(string name, string description, int usual) =>
        new(name) { Description = description, DefaultValueFactory = _ => usual };
}
