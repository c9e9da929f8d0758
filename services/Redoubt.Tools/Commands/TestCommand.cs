using System.CommandLine;
using System.Globalization;
using Redoubt.Control.Values;
using Redoubt.Local;
using Redoubt.Tools.Testing;

namespace Redoubt.Tools.Commands;

/// <summary><c>./redoubt test</c>: builds everything, runs a tier of the tests, and closes with what failed and why.</summary>
internal static class TestCommand
{
    public static Command Create()
    {
        var filter = new Option<string?>("--filter") { Description = "Run only tests whose full name contains this text, from the quick and full tiers." };
        var full = new Option<bool>("--full") { Description = "Run all tests except the soak tests, on the release build." };
        var soak = new Option<bool>("--soak") { Description = "Run the full tier and the soak tests, which take hours." };
        var budget = new Option<string?>("--budget")
        {
            HelpName = "time",
            Description = "End within this time, such as 50m, builds included. Runs the quick tier on the release build, "
                + "then the tests that the change touches, then the others in rotating order, and prints what was left out.",
        };
        var since = new Option<string?>("--since")
        {
            HelpName = "commit",
            Description = "With --budget: the change is what differs from this commit. "
                + "Default: the upstream branch, or the commits of the last 12 hours if nothing differs from it.",
        };
        var record = new Option<bool>("--record-costs") { Description = "With --full: rewrite tests/costs.tsv, by which --budget plans." };
        var command = new Command("test", "Run the quick tier of the test suite.\n\nExample: ./redoubt test --filter Redoubt.Wal")
        {
            filter, full, soak, budget, since, record,
        };
        command.SetAction((parsed, cancellation) =>
        {
            var (name, time) = (parsed.GetValue(filter), parsed.GetValue(budget));
            var (isFull, isSoak) = (parsed.GetValue(full), parsed.GetValue(soak));
            Refuse(name.AsSpan().ContainsAny('*', '?'), "--filter takes a part of a test's name, without wildcards.");
            Refuse(time is not null && (isFull || isSoak), "--budget leaves tests out, and --full and --soak run them all; choose one.");
            Refuse(time is null && parsed.GetValue(since) is not null, "--since needs --budget, such as --budget 50m.");
            Refuse(parsed.GetValue(record) && (!isFull || isSoak || name is not null), "--record-costs needs --full, and no other option.");
            var tier = isSoak ? TestTier.Soak : isFull || name is not null || time is not null ? TestTier.Full : TestTier.Quick;
            var end = time is null ? (DateTimeOffset?)null : Started() + ParseBudget(time);
            return new TestSession(tier, name, end, parsed.GetValue(since), parsed.GetValue(record)).RunAsync(cancellation);
        });
        return command;
    }

    private static void Refuse(bool isWrong, string message)
    {
        if (isWrong)
        {
            throw new CliException(message, CliException.WrongUsage);
        }
    }

    /// <summary>When the launcher started, since its build counts too.</summary>
    private static DateTimeOffset Started() =>
        uint.TryParse(Environment.GetEnvironmentVariable("REDOUBT_STARTED"), CultureInfo.InvariantCulture, out uint seconds)
            ? DateTimeOffset.FromUnixTimeSeconds(seconds)
            : DateTimeOffset.UtcNow;

    private static TimeSpan ParseBudget(string text)
    {
        try
        {
            var time = Duration.Parse(text).Length;
            Refuse(time < TimeSpan.FromMinutes(1) || time > TimeSpan.FromDays(1), "--budget takes a time from 1m to 24h, such as 50m.");
            return time;
        }
        catch (FormatException e)
        {
            throw new CliException($"--budget: {e.Message}", CliException.WrongUsage);
        }
    }
}
