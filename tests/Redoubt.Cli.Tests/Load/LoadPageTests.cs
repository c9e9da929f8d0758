using System.Text.RegularExpressions;
using CsCheck;
using Redoubt.Control.Load;
using Redoubt.Control.Load.Drawing;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cli.Tests.Load;

/// <summary>How a report is drawn, on a terminal and in a pipe.</summary>
public sealed partial class LoadPageTests
{
    private const string Update = "UPDATE accounts SET balance = balance + ? WHERE id = ?";
    private static readonly DateTimeOffset Start = new(2026, 3, 1, 14, 20, 0, TimeSpan.Zero);

    [Fact]
    public void The_manual_shows_what_a_terminal_without_color_gets()
    {
        string drawn = LoadPage.Draw(Afternoon(), "shop", new Screen(80, HasColor: false));
        string manual = File.ReadAllText(Path.Combine(RepositoryLayout.Root, "docs", "operating", "load.md"));
        Assert.True(manual.Contains($"```text\n{drawn}```", StringComparison.Ordinal), $"\n{drawn}");
    }

    [Fact]
    public void A_time_without_samples_is_not_shown_as_no_load()
    {
        var idle = Afternoon() with { StepSeconds = 1800, Total = [0, 0], Series = [], Queries = [], Blockers = [], Gaps = [] };
        Assert.Contains("No session was active", LoadPage.Draw(idle, "shop", new Screen(null, HasColor: false)));
        Assert.Contains("30min  not sent yet", LoadPage.Draw(idle with { Total = [0, null] }, "shop", new(80, false)));
        var asleep = idle with { Total = [null, null], Gaps = [new LoadGap(Start, Start.AddHours(1), LoadGapReason.Asleep)] };
        Assert.Equal(
            """
            Load of shop, 2026-03-01 14:20:00 to 15:20:00 UTC
            Nothing was sampled in this time.

            Without samples
              zz          1h  asleep, 14:20:00 to 15:20:00

            """,
            LoadPage.Draw(asleep, "shop", new Screen(null, HasColor: false)));
    }

    [Fact]
    public void A_query_has_its_calls_and_a_blocker_all_that_it_blocked()
    {
        var report = Afternoon();
        report = report with
        {
            Queries = [report.Queries[0] with { Calls = new(1234.5678, 0.012345, 0, IsPartial: true) }],
            Blockers = [report.Blockers[0] with { AlsoBlocked = ["TABLE accounts"] }],
        };
        string drawn = LoadPage.Draw(report, "shop", new Screen(80, HasColor: false));
        Assert.Contains("at least 1235 calls/s, 0.0123 ms/call, 0 rows/call", drawn);
        Assert.Contains("and     TABLE accounts", drawn);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_name_reaches_the_terminal_as_a_control_character_and_a_pipe_gets_whole_texts(bool isTerminal)
    {
        string evil = "a\e]0;title\a\u009b2J\u202e\nb" + new string('x', 200) + "end";
        var report = Afternoon();
        report = report with
        {
            Series = [.. report.Series.Select(series => series with { Name = evil })],
            Queries = [new QueryLoad(evil, null, evil, 1, new Dictionary<string, double> { [evil] = 1 })],
            Blockers = [report.Blockers[0] with { User = evil, Application = evil, State = evil, Query = evil, BlockedQuery = evil }],
        };
        string drawn = LoadPage.Draw(report, "shop", new Screen(isTerminal ? 80 : null, isTerminal));
        string text = isTerminal ? Colors().Replace(drawn, "") : drawn;
        Assert.DoesNotContain(text, c => (char.IsControl(c) && c != '\n') || c == '\u202e');
        Assert.Contains(@"a\x1b]0;title\x07\x9b2J\u202e b", text);
        Assert.Equal(!isTerminal, text.Contains("end", StringComparison.Ordinal));
        Assert.Equal(isTerminal, text.Split('\n').All(line => line.Length <= 80));
    }

    [Fact]
    public void Any_load_fits_the_terminal_and_shows_in_its_column() => Gen.Select(
        Gen.Int[40, 200], Gen.Bool, Gen.OneOf<int>(1, 7, 60, 7200, 500_000), Gen.Int[-4, 4], Gen.Double[0.01, 1].Array[1, 31]).Sample(
        (width, hasColor, step, exponent, shares) =>
        {
            double?[] values = [.. shares.Select(share => (double?)(share * Math.Pow(10, exponent)))];
            var screen = new Screen(width, hasColor);
            var report = Afternoon() with { StepSeconds = step, Total = values, Series = [new LoadSeries("CPU", 1, values)] };
            string[] chart = Colors().Replace(LoadPage.Draw(report, "shop", screen), "").Split("\n\n")[1].Split('\n');
            Assert.All(chart, line => Assert.True(line.Length <= width, line));
            Assert.Matches($"^ +│[^ ]{{{screen.Points}}}$", chart[^3]);
        });

    /// <summary>An hour with a sleep, a failover and a lock that is held for eight minutes.</summary>
    private static LoadReport Afternoon()
    {
        static double?[] Values(Func<int, double> at) =>
            [.. Enumerable.Range(0, 60).Select(m => m is >= 3 and < 14 ? null : (double?)at(m))];

        (string Name, double?[] Values)[] bands =
        [
            ("CPU", Values(m => 1.4 + (0.5 * Math.Sin(m / 3.0)))),
            ("Lock:transactionid", Values(m => m is >= 38 and < 46 ? Math.Min(5, (m - 37) * 1.4) : 0)),
            ("Quorum", Values(_ => 0.6)),
            ("Pages from storage", Values(m => m is >= 14 and < 20 ? (20 - m) * 0.45 : 0)),
        ];
        return new LoadReport
        {
            From = Start,
            To = Start.AddHours(1),
            StepSeconds = 60,
            By = LoadDimension.Wait,
            Average = bands.Sum(band => band.Values.Average()!.Value),
            Total = Values(m => bands.Sum(band => band.Values[m] ?? 0)),
            Series = [.. bands.Select(band => new LoadSeries(band.Name, band.Values.Average()!.Value, band.Values))],
            Queries =
            [
                new(Update, "1", "app", 1.6, new Dictionary<string, double>
                {
                    ["Lock:transactionid"] = 0.68,
                    ["Quorum"] = 0.6,
                    ["CPU"] = 0.32,
                }),
                new("SELECT * FROM orders WHERE customer = ?", "2", "app", 1.25, new Dictionary<string, double>
                {
                    ["CPU"] = 1.06,
                    ["Pages from storage"] = 0.19,
                }),
            ],
            Blockers =
            [
                new LockBlocker
                {
                    Pid = 4242, User = "ada", Application = "psql", State = "idle in transaction", Query = "UPDATE accounts SET tier = ?",
                    BlockedQuery = Update, WaitedSeconds = 2004, From = Start.AddMinutes(38), To = Start.AddMinutes(46),
                },
            ],
            Gaps =
            [
                new LoadGap(Start.AddMinutes(3), Start.AddMinutes(14), LoadGapReason.Asleep),
                new LoadGap(Start.AddSeconds(3250), Start.AddSeconds(3253), LoadGapReason.Failover),
            ],
            Instances = ["compute"],
            Warnings = [],
        };
    }

    [GeneratedRegex("\e\\[[0-9;]*m")]
    private static partial Regex Colors();
}
