using System.CommandLine;
using System.Globalization;
using Redoubt.Control.Values;
using Redoubt.Local.Toolchain;
using Redoubt.Tools.Testing;

namespace Redoubt.Tools.Commands;

/// <summary><c>./redoubt test</c>: builds everything, runs a tier of the tests, and closes with what failed and why.</summary>
internal static class TestCommand
{
    public static Command Create()
    {
        var filter = new Option<string[]>("--filter")
        {
            Description = "Run only tests whose full name contains this text, from the quick and full tiers. May be repeated.",
        };
        var full = new Option<bool>("--full") { Description = "Run all tests except the soak tests, on the release build." };
        var soak = new Option<bool>("--soak") { Description = "Run the full tier and the soak tests, which take hours." };
        var budget = new Option<string?>("--budget")
        {
            HelpName = "time",
            Description = "Run the quick tier on the release build, then the changed test classes, then others that the commit picks, "
                + "until this time is up, such as 50m, builds included. Prints what was left out.",
        };
        var since = new Option<string?>("--since")
        {
            HelpName = "commit",
            Description = "With --budget: the change is what differs from this commit. "
                + "Default: the upstream branch, or the commits of the last 12 hours if nothing differs from it.",
        };
        var shard = new Option<string?>("--shard")
        {
            HelpName = "k/n",
            Description = "Run only the k-th of n shares of the test classes, such as 2/6.",
        };
        var record = new Option<bool>("--record-costs") { Description = "Write each test's duration to .redoubt/test-logs/costs.tsv." };
        var command = new Command("test", "Run the quick tier of the test suite.\n\nExample: ./redoubt test --filter Redoubt.Wal")
        {
            filter, full, soak, budget, since, shard, record,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            string[] names = parsed.GetValue(filter) ?? [];
            string? time = parsed.GetValue(budget);
            bool isFull = parsed.GetValue(full), isSoak = parsed.GetValue(soak);
            Refuse(names.Any(name => name.ContainsAny('*', '?')), "--filter takes a part of a test's name, without wildcards.");
            Refuse(time is not null && (isFull || isSoak), "--budget leaves tests out, and --full and --soak run them all; choose one.");
            Refuse(time is null && parsed.GetValue(since) is not null, "--since needs --budget, such as --budget 50m.");
            var withoutSoak = isFull || names.Length > 0 || time is not null ? TestTier.Full : TestTier.Quick;
            var limit = time is null ? null : new TimeBudget(
                Started() + ParseBudget(time), await Change.FindAsync(RepositoryLayout.Root, parsed.GetValue(since), cancellation));
            var session = new TestSession(isSoak ? TestTier.Soak : withoutSoak, names, ParseShard(parsed.GetValue(shard) ?? "1/1"), limit);
            return await session.RunAsync(parsed.GetValue(record), cancellation);
        });
        return command;
    }

    private static (int Number, int Count) ParseShard(string text)
    {
        int[] parts = [.. text.Split('/').Select(part => int.TryParse(part, CultureInfo.InvariantCulture, out int number) ? number : 0)];
        Refuse(parts is not [> 0, _] || parts[0] > parts[1], "--shard takes a share and the number of shares, such as 2/6.");
        return (parts[0], parts[1]);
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
