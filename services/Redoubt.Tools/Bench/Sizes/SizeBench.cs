using System.Diagnostics;
using Redoubt.Processes;

namespace Redoubt.Tools.Bench.Sizes;

/// <summary>What depends on the size of a database. Each size is compared with the first, so a ratio of 1 means not at all.</summary>
internal static class SizeBench
{
    public const string Pages = "pages", Tables = "tables", Garbage = "garbage", Archive = "archive";

    public static IReadOnlyList<string> Parts { get; } = [Pages, Tables, Garbage, Archive];

    public static async Task<BenchReport> RunAsync(BenchOptions options, SizeBenchOptions own, CancellationToken cancellation)
    {
        var report = new BenchReport("size");
        options = options.With("max_wal_size", "512MB");
        var operations = new OperationsBench(options, cancellation);
        var garbage = new GarbageBench(options, own.DenseMiB, cancellation);
        await CompareAsync(Pages, options.MiB, "MiB", mib => operations.RunAsync(mib, tables: 0));
        await CompareAsync(Tables, own.Tables, "tables", tables => operations.RunAsync(mib: 1, tables));
        await CompareAsync(Garbage, options.MiB, "MiB", mib => garbage.RunAsync(mib, mib == options.MiB[^1] ? own.HotSeconds : 0));
        await CompareAsync(Archive, own.ArchiveMiB, "MiB", new ReadThroughBench(options, own.DenseMiB, cancellation).RunAsync);
        report.Notes.Add($"Storage has {Plural.Of(options.Copies, "copy", "copies")}. The large table has one short row in each page. "
            + "Each of the many tables has a key, a sequence and TOAST. A command's time includes its start.");
        return report;

        async Task CompareAsync(string part, IReadOnlyList<int> sizes, string unit, Func<int, Task<List<Figure>>> measure)
        {
            List<Figure>? first = null;
            foreach (int size in own.Parts.Contains(part) ? sizes : [])
            {
                options.Say($"{part}: loading {size} {unit}");
                var figures = await measure(size);
                foreach (var (name, of, value) in figures)
                {
                    double? peer = first?.Find(figure => figure.Name == name)?.Value;
                    report.Add($"{size} {unit}: {name}", of, value, peer, peer is null ? null : $"Redoubt with {sizes[0]} {unit}");
                }

                first ??= figures;
            }
        }
    }

    public static async Task<double> SecondsAsync(Func<Task> work)
    {
        long began = Stopwatch.GetTimestamp();
        await work();
        return Stopwatch.GetElapsedTime(began).TotalSeconds;
    }
}
