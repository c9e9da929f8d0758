using System.CommandLine;
using Redoubt.Tools.Bench.Disks;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>--disk-iops</c> and <c>--disk-mbps</c>.</summary>
internal sealed class DiskOptions
{
    /// <summary>Of data that fits a server's own disk, with its WAL.</summary>
    public const int MostMb = 16_000;

    private readonly Option<int?> _iops = Limit("--disk-iops", "reads, and as many writes,", 50, 100_000);
    private readonly Option<int?> _mbps = Limit("--disk-mbps", "MB, in each direction,", 1, 2_000);

    public Option[] All => [_iops, _mbps];

    /// <summary>Proves the limits, if any are given, and passes them to a benchmark.</summary>
    public BenchCommand.Run Around(BenchCommand.Run run) => async (options, parsed, cancellation) =>
    {
        var limits = new DiskLimits(parsed.GetValue(_iops), parsed.GetValue(_mbps));
        if (limits == DiskLimits.None)
        {
            return await run(options, parsed, cancellation);
        }

        ServerDisks.RequireRoot();
        options.Say("proving the limits with fio");
        var proof = await LimitProof.RunAsync(limits, cancellation);
        var report = await run(options with { Disks = limits }, parsed, cancellation);
        report.Rows.AddRange(proof);
        return report;
    };

    private static Option<int?> Limit(string name, string what, int least, int most) => new Option<int?>(name)
    {
        Description = $"Give each server a disk that takes so many {what} per second. Needs root and fio.",
    }.Within(least, most);
}
