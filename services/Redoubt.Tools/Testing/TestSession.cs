using System.Diagnostics;
using System.Globalization;
using Redoubt.Local.Toolchain;

namespace Redoubt.Tools.Testing;

/// <summary>One <c>./redoubt test</c>: installs and builds what the tests need, runs them, and reports.</summary>
/// <param name="tier">The last tier to run.</param>
/// <param name="filters">Parts of the tests' full names, of which one must match. Without any, all tests run.</param>
/// <param name="shard">The classes are dealt into <c>Count</c> shards, and the one with this <c>Number</c>, from 1, runs.</param>
/// <param name="budget">Null: all selected tests run.</param>
internal sealed class TestSession(TestTier tier, string[] filters, (int Number, int Count) shard, TimeBudget? budget)
{
    /// <returns>The command's exit status.</returns>
    /// <exception cref="CliException">Something is missing, the build failed, or no test is selected.</exception>
    public async Task<int> RunAsync(bool recordsCosts, CancellationToken cancellation)
    {
        bool isCi = Environment.GetEnvironmentVariable("CI") is { Length: > 0 } and not ("0" or "false");
        var allowedSkips = isCi ? new AllowedSkips(File.ReadLines(Path.Combine(RepositoryLayout.Root, AllowedSkips.File))) : null;
        await InstallAsync(cancellation);
        using var clients = new ClientLinks();
        await BuildAsync("Cluster.sln", cancellation);
        var tests = await SelectAsync(cancellation);

        string logs = Directory.CreateDirectory(Path.Combine(RepositoryLayout.Home, "test-logs")).FullName;
        Array.ForEach(Directory.GetFiles(logs), File.Delete);
        var run = new TestRun(tier, allowedSkips, logs);

        // No budget stops the quick tier: a part of it would say too little about the change.
        var required = budget is null ? tests : [.. tests.Intersect(await ListAsync(TestTier.Quick, cancellation))];
        Console.WriteLine($"running {required.Count} test methods on the {ServiceBuild.Describe()}");
        await run.RunAsync(required, CancellationToken.None, cancellation);
        if (budget is not null)
        {
            await budget.RunAsync(run, [.. tests.Except(required)], cancellation);
        }

        if (recordsCosts)
        {
            var lines = run.Results.Select(r => string.Create(CultureInfo.InvariantCulture, $"{r.Seconds:0.00}\t{r.Name}"));
            await File.WriteAllLinesAsync(Path.Combine(logs, "costs.tsv"), lines, cancellation);
        }

        TestReport.Write(Console.Out, run.Results, logs, [.. tests.Except(run.Finished)]);
        return run.Results.Exists(r => r.Outcome == TestOutcome.Failed) ? CliException.Failed : 0;
    }

    /// <summary>Builds a solution or a project, given from the top of the checkout. <c>.ci/lint</c> runs the analyzers.</summary>
    /// <exception cref="CliException">It does not build.</exception>
    public static async Task BuildAsync(string project, CancellationToken cancellation)
    {
        Console.Error.WriteLine($"building {project}");
        string[] arguments = [Path.Combine(RepositoryLayout.Root, project), "-restore", "-p:RunAnalyzers=false"];
        using var build = Process.Start(Path.Combine(RepositoryLayout.Root, "services", "msbuild.sh"), arguments);
        if (await Tool.EndAsync(build, cancellation) != 0)
        {
            throw new CliException($"{project} does not build; the compiler's messages are above.");
        }
    }

    private static async Task<IEnumerable<TestMethod>> ListAsync(TestTier tier, CancellationToken cancellation) =>
        (await Task.WhenAll(TestSuite.In(RepositoryLayout.Root).Select(suite => suite.ListAsync(tier, cancellation)))).SelectMany(s => s);

    private async Task InstallAsync(CancellationToken cancellation)
    {
        foreach (int major in PostgresBinaries.SupportedMajors)
        {
            await PostgresBinaries.EnsureAsync(major, Console.WriteLine, cancellation);
        }

        if (filters is [])
        {
            _ = PostgresBinaries.RequireClient("psql");
        }

        await PgShim.EnsureAsync(cancellation);
    }

    private async Task<List<TestMethod>> SelectAsync(CancellationToken cancellation)
    {
        var named = (await ListAsync(tier, cancellation))
            .Where(test => filters is [] || filters.Any(filter => test.Name.Contains(filter, StringComparison.OrdinalIgnoreCase))).ToList();
        var classes = named.Select(test => test.Class).Distinct().Order(StringComparer.Ordinal)
            .Where((_, index) => index % shard.Count == shard.Number - 1).ToHashSet();
        if (classes.Count == 0)
        {
            Console.WriteLine(TestReport.Counts([]));
            throw new CliException("No test is selected", $"check --filter and --shard{(tier == TestTier.Soak ? "" : ", or add --soak")}.");
        }

        return named.FindAll(test => classes.Contains(test.Class));
    }
}
