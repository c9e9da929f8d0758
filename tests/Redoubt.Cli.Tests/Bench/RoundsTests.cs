using System.CommandLine;
using Redoubt.Tools.Bench;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Cli.Tests.Bench;

/// <summary>How a benchmark repeats itself and shows its noise.</summary>
public sealed class RoundsTests
{
    [Fact]
    public void A_row_is_the_median_of_its_rounds_with_their_range()
    {
        var report = BenchRounds.Merge([Round(300, 100), Round(100, 200), Round(120, 80)], new MachineTime(10, 10));

        Assert.Equal(["COPY", "COPY: time"], report.Rows.Select(r => r.Name));
        var (row, part) = (report.Rows[0], report.Rows[1]);
        Assert.Equal((120, 100, 1.2), (row.Redoubt, row.Peer, row.Ratio));
        Assert.Equal([[100, 300], [80, 200], [0.5, 3]], new[] { row.RedoubtRange, row.PeerRange, row.RatioRange });
        Assert.True(part is { Of: "COPY", Redoubt: 120, Peer: null, PeerRange: null, Ratio: null });
    }

    [Fact]
    public void A_single_round_has_no_range() =>
        Assert.All(BenchRounds.Merge([Round(1, 2)], default).Rows, row => Assert.Null(row.RedoubtRange));

    [Theory]
    [InlineData(0.05, 0.5, false)]
    [InlineData(2, 20, true)]
    public void A_run_says_when_the_host_took_its_CPU_time(double stolen, double percent, bool warns)
    {
        var report = BenchRounds.Merge([Round(1, 2)], new MachineTime(10, 90, stolen));

        Assert.Equal(percent, report.StealPercent);
        Assert.Equal(warns, report.Notes.Exists(note => note.Contains("steal time", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Each_side_goes_first_in_every_other_round()
    {
        List<string> order = [];
        await BenchRounds.RunAsync(3, async round =>
        {
            var options = new BenchOptions(17, 6, 1, _ => { });
            var run = new BenchRun(options, new RootCommand().Parse([]), new BenchReport("test"), default) { Round = round };
            Assert.Equal(("ours", "theirs"), await run.InTurnAsync(() => Run("ours"), () => Run("theirs")));
            return Round(1, 1);
        });

        Assert.Equal("theirs ours ours theirs theirs ours", string.Join(' ', order));

        Task<string> Run(string side)
        {
            order.Add(side);
            return Task.FromResult(side);
        }
    }

    [Fact]
    public async Task Turns_alternate_and_each_side_keeps_its_own_results()
    {
        int clock = 0;
        List<int> announced = [];
        var rounds = await Turns.AlternateAsync(3, () => Task.FromResult(++clock), () => Task.FromResult(-++clock), announced.Add);

        Assert.Equal([(2, -1), (3, -4), (6, -5)], rounds);
        Assert.Equal([0, 1, 2], announced);
    }

    private static BenchReport Round(double ours, double theirs)
    {
        var report = new BenchReport("load");
        report.Add("COPY", "MB/s", ours, theirs, "stock");
        report.AddPart("COPY", "time", "s", ours, null);
        return report;
    }
}
