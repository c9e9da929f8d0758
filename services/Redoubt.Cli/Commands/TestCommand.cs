using System.CommandLine;
using System.Diagnostics;
using Redoubt.Cli.Testing;
using Redoubt.Cli.Toolchain;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt test</c>: builds everything, runs a tier of the tests, and closes with what failed and why.</summary>
internal static class TestCommand
{
    public static Command Create()
    {
        var filter = new Option<string?>("--filter") { Description = "Run only tests whose full name contains this text, from the quick and full tiers." };
        var full = new Option<bool>("--full") { Description = "Run all tests except the soak tests, on the release build." };
        var soak = new Option<bool>("--soak") { Description = "Run the full tier and the soak tests, which take hours." };
        var command = new Command("test", "Run the quick tier of the test suite.\n\nExample: ./redoubt test --filter Redoubt.Wal") { filter, full, soak };
        command.SetAction((parsed, cancellation) =>
        {
            string? name = parsed.GetValue(filter);
            var tier = parsed.GetValue(soak) ? TestTier.Soak : parsed.GetValue(full) || name is not null ? TestTier.Full : TestTier.Quick;
            return RunAsync(tier, name, cancellation);
        });
        return command;
    }

    private static async Task<int> RunAsync(TestTier tier, string? filter, CancellationToken cancellation)
    {
        if (filter is not null && filter.AsSpan().ContainsAny('*', '?'))
        {
            throw new CliException("--filter takes a part of a test's name, without wildcards.", CliException.WrongUsage);
        }

        var suites = TestSuite.In(RepositoryLayout.Root);
        var allowedSkips = Environment.GetEnvironmentVariable("CI") is { Length: > 0 } and not ("0" or "false")
            ? new AllowedSkips(File.ReadLines(Path.Combine(RepositoryLayout.Root, AllowedSkips.File)))
            : null;
        foreach (int major in PostgresBinaries.SupportedMajors)
        {
            await PostgresBinaries.EnsureAsync(major, Console.WriteLine, cancellation);
        }

        if (filter is null)
        {
            _ = PostgresBinaries.RequireClient("psql");
        }

        using var clients = new ClientLinks();
        await PgShim.EnsureAsync(cancellation);
        await BuildAsync(cancellation);
        string logs = Directory.CreateDirectory(Path.Combine(RepositoryLayout.Home, "test-logs")).FullName;
        Array.ForEach(Directory.GetFiles(logs), File.Delete);
        Console.WriteLine($"running {(filter is null ? $"the {tier.ToString().ToLowerInvariant()} tier" : $"tests named *{filter}*")} on the {ServiceBuild.Describe()}");
        var results = await new TestRun(tier, filter, allowedSkips, logs).RunAsync(suites, cancellation);
        if (results.Count == 0)
        {
            Console.WriteLine(TestReport.Counts(results));
            throw new CliException($"No test has '{filter}' in its name{(tier == TestTier.Soak ? "" : "; soaks run only with --soak")}.");
        }

        TestReport.Write(Console.Out, results, logs);
        return results.Any(r => r.Outcome == TestOutcome.Failed) ? CliException.Failed : 0;
    }

    private static async Task BuildAsync(CancellationToken cancellation)
    {
        Console.WriteLine("building the tests");
        using var build = Process.Start(new ProcessStartInfo(RepositoryLayout.DotnetHost, ["msbuild", "Cluster.sln", "-restore", "-p:Configuration=Release", "-nologo", "-v:q", "-clp:NoSummary"])
        {
            WorkingDirectory = RepositoryLayout.Root,
        })!;
        if (await Tool.EndAsync(build, cancellation) != 0)
        {
            throw new CliException("The project does not build; the compiler's messages are above.");
        }
    }
}
