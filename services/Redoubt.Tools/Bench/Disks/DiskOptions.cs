using Redoubt.CommandLine;

namespace Redoubt.Tools.Bench.Disks;

/// <summary>The options of a benchmark that can limit the disk and the memory of each server.</summary>
internal static class DiskOptions
{
    /// <summary>The largest data size in MB that fits on a server's own disk together with its WAL.</summary>
    public const int MostMb = 16_000;

    private static readonly NumberOption Iops = Limit("--disk-iops", "reads, and as many writes,", least: 50, most: 100_000);
    private static readonly NumberOption Mbps = Limit("--disk-mbps", "MB, in each direction,", least: 1, most: 2_000);

    public static NumbersOption Buffers { get; } = new(
        "--buffers-percent",
        $"Share of each server's {MemoryBudget.TotalMiB} MiB that is shared_buffers: Redoubt's, then stock's. One number sets both.",
        [MemoryBudget.UsualPercent, MemoryBudget.UsualPercent],
        MemoryBudget.MostPercent);

    public static BenchOption[] All => [Iops, Mbps, Buffers];

    /// <summary>Proves the limits, if any are given, and runs a benchmark with them.</summary>
    public static async Task WithinLimitsAsync(BenchRun run, Func<BenchRun, Task> measure)
    {
        var limits = new DiskLimits(run.IsGiven(Iops) ? run.Value(Iops) : null, run.IsGiven(Mbps) ? run.Value(Mbps) : null);
        if (limits == DiskLimits.None)
        {
            await measure(run);
            return;
        }

        ServerDisks.RequireRoot();
        run.Options.Say("proving the limits with fio");
        var proof = await LimitProof.RunAsync(limits, run.Cancellation);
        await measure(run with { Options = run.Options with { Disks = limits } });
        run.Report.Rows.AddRange(proof);
    }

    /// <exception cref="CliException"><see cref="Buffers"/> has more than two numbers.</exception>
    public static MemoryBudget MemoryOf(BenchRun run) => run.Value(Buffers) switch
    {
        [var both] => new MemoryBudget(both, both),
        [var redoubt, var stock] => new MemoryBudget(redoubt, stock),
        _ => throw new CliException($"{Buffers.Name} takes one share for both sides, or two, such as 75,25.", CliException.WrongUsage),
    };

    private static NumberOption Limit(string name, string what, int least, int most) =>
        new(name, $"Give each server a disk that takes so many {what} per second. Needs root and fio.", null, most, Least: least);
}
