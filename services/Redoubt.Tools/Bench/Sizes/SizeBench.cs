using Redoubt.Processes;

namespace Redoubt.Tools.Bench.Sizes;

/// <summary><c>bench size</c>: measures what depends on a database's size. A ratio of 1 to the first size means no dependence.</summary>
internal sealed class SizeBench(BenchRun run) : Measurement(run.With("max_wal_size", "512MB"))
{
    private const string Pages = "pages", Tables = "tables", Garbage = "garbage", Archive = "archive";

    private static readonly NumbersOption Sizes =
        NumbersOption.MiB("--mib", "Sizes of the database, in MiB.", [3072, 30_720], Pages, Garbage);

    private static readonly NumbersOption TableCounts =
        new("--tables", "Numbers of tables.", [2000, 20_000], Most: 1_000_000, Parts: [Tables]);

    private static readonly NumbersOption ArchiveSizes =
        NumbersOption.MiB("--archive-mib", "Sizes of the archived database, in MiB.", [512, 5120], Archive);

    private static readonly NumberOption TableSize = new(
        "--table-mib", "Size of the table that is dropped, or read from the archive, in MiB.", 600, Most: 4096,
        Least: 32, Parts: [Garbage, Archive]);

    private static readonly NumberOption HotSeconds =
        new("--hot-seconds", "How long a hundredth of the last size is updated.", 3600, Most: 86_400, Least: 12, Parts: [Garbage]);

    private static readonly NumberOption Seconds =
        new("--seconds", "How long the idle cost is measured.", 60, Most: 86_400, Parts: [Pages, Tables]);

    private static readonly ChoiceOption Part = ChoiceOption.SomeParts(
        [Pages, Tables, Garbage, Archive],
        "pages and tables: starts, undo, backup, restore and idle cost; "
            + "garbage: a dropped table and hot updates; archive: undo and reads through to a base backup.");

    public static Benchmark Declaration => new("size", run => new SizeBench(run).RunAsync())
    {
        Summary = "Measure what depends on the number of pages or tables. Each size is compared with the first.",
        Example = "--part tables --tables 200,2000",
        Options = [Sizes, TableCounts, ArchiveSizes, TableSize, HotSeconds, Seconds, Part],

        // With six copies, loading the default sizes would take an hour.
        Copies = 1,
    };

    public async Task RunAsync()
    {
        int[] mibs = Value(Sizes);
        var operations = new OperationsBench(Run);
        var garbage = new GarbageBench(Run, Value(TableSize));
        await CompareAsync(Pages, mibs, "MiB", mib => operations.RunAsync(mib, tables: 0));
        await CompareAsync(Tables, Value(TableCounts), "tables", tables => operations.RunAsync(mib: 1, tables));
        await CompareAsync(Garbage, mibs, "MiB", mib => garbage.RunAsync(mib, mib == mibs[^1] ? Value(HotSeconds) : 0));
        await CompareAsync(Archive, Value(ArchiveSizes), "MiB", new ReadThroughBench(Run, Value(TableSize)).RunAsync);
        Report.Notes.Add($"Storage has {Plural.Of(Options.Copies, "copy", "copies")}. The large table has one short row in each page. "
            + "Each of the many tables has a key, a sequence and TOAST. A command's time includes its start.");

        async Task CompareAsync(string part, IReadOnlyList<int> sizes, string unit, Func<int, Task<List<Figure>>> measure)
        {
            List<Figure>? first = null;
            foreach (int size in Has(part) ? sizes : [])
            {
                Say($"{part}: loading {size} {unit}");
                var figures = await measure(size);
                foreach (var (name, of, value) in figures)
                {
                    double? peer = first?.Find(figure => figure.Name == name)?.Value;
                    Report.Add($"{size} {unit}: {name}", of, value, peer, peer is null ? null : $"Redoubt with {sizes[0]} {unit}");
                }

                first ??= figures;
            }
        }
    }
}
