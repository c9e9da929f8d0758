using System.Globalization;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench;

/// <summary>Repeats a benchmark, and shows its noise: the range of each row, and the CPU time that the host took away.</summary>
internal static class BenchRounds
{
    /// <summary>The share of steal time from which a report warns.</summary>
    private const double NotableSteal = 0.01;

    /// <summary>Calls <paramref name="run"/> with the number of each round, from 0, and merges the rounds' reports.</summary>
    public static async Task<BenchReport> RunAsync(int rounds, Func<int, Task<BenchReport>> run)
    {
        var began = MachineTime.Now();
        List<BenchReport> reports = [];
        while (reports.Count < rounds)
        {
            reports.Add(await run(reports.Count));
        }

        return Merge(reports, MachineTime.Now() - began);
    }

    /// <summary>One report whose rows are the medians of the rounds'. The notes are the last round's.</summary>
    public static BenchReport Merge(IReadOnlyList<BenchReport> rounds, MachineTime used)
    {
        var report = rounds[^1] with { StealPercent = Math.Round(used.StealShare * 100, 1) };
        if (rounds.Count > 1)
        {
            var rows = rounds.SelectMany(round => round.Rows).GroupBy(row => (row.Name, row.Unit)).ToList();
            report.Rows.Clear();
            report.Rows.AddRange(rows.Select(same => BenchReport.MedianOf([.. same])));
            report.Notes.Add($"Each figure is the median of {rounds.Count} rounds, with the lowest and the highest in brackets.");
        }

        if (used.StealShare >= NotableSteal)
        {
            report.Notes.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"The host took {used.StealShare:0.0%} of the CPU time that this machine wanted (steal time). Repeat the run."));
        }

        return report;
    }
}
