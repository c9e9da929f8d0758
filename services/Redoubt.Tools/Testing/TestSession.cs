using System.Diagnostics;
using System.Globalization;
using Redoubt.Local;
using Redoubt.Local.Toolchain;
using Redoubt.Tools.Testing.Budget;
using Redoubt.Tools.Testing.Costs;

namespace Redoubt.Tools.Testing;

/// <summary>One <c>./redoubt test</c>: installs and builds what the tests need, runs them, and reports.</summary>
/// <param name="tier">The last tier to run.</param>
/// <param name="filter">A part of the tests' full names; null: all.</param>
/// <param name="end">When the time budget ends; null: there is none.</param>
/// <param name="since">The base of the change that a budget prefers; null: the default.</param>
/// <param name="recordsCosts">Whether to rewrite the table of costs.</param>
internal sealed class TestSession(TestTier tier, string? filter, DateTimeOffset? end, string? since, bool recordsCosts)
{
    /// <summary>A slow machine finishes the quick tier late: cutting it off would say nothing about the change.</summary>
    private static readonly TimeSpan CiOvertime = TimeSpan.FromMinutes(20);

    /// <returns>The command's exit status.</returns>
    /// <exception cref="CliException">Something is missing, the build failed, or no test has the name.</exception>
    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        bool isCi = Environment.GetEnvironmentVariable("CI") is { Length: > 0 } and not ("0" or "false");
        var allowedSkips = isCi ? new AllowedSkips(File.ReadLines(InCheckout(AllowedSkips.File))) : null;
        var budgets = new CpuBudgets(File.ReadLines(InCheckout(CpuBudgets.File)))
        {
            IsDevelopmentBuild = Environment.GetEnvironmentVariable("REDOUBT_IMAGE_BUILD") != "release",
        };
        var budgeted = end is { } time
            ? new BudgetedRun(time, await Change.FindAsync(RepositoryLayout.Root, since, cancellation), isCi ? CiOvertime : TimeSpan.Zero)
            : null;
        await InstallAsync(cancellation);
        using var clients = new ClientLinks();
        await BuildAsync(cancellation);
        var tests = await SelectAsync(cancellation);

        string logs = Directory.CreateDirectory(Path.Combine(RepositoryLayout.Home, "test-logs")).FullName;
        Array.ForEach(Directory.GetFiles(logs), File.Delete);
        string what = filter is not null ? $"tests named *{filter}*"
            : $"the {(budgeted is null ? tier.ToString().ToLowerInvariant() : "quick")} tier";
        Console.WriteLine($"running {what} on the {ServiceBuild.Describe()}");
        var run = new TestRun(tier, allowedSkips, budgets, logs);
        IReadOnlyList<TestMethod> leftOut = [];
        if (budgeted is null)
        {
            await run.RunAsync(tests, CancellationToken.None, cancellation);
        }
        else
        {
            leftOut = await budgeted.RunAsync(run, tests, cancellation);
        }

        await WriteCostsAsync(run, logs, cancellation);
        var warnings = run.ByTest.Select(r => budgets.Warning(r.Test, r.Result)).OfType<string>();
        TestReport.Write(Console.Out, run.Results, logs, [.. budgeted?.Describe(leftOut) ?? [], .. warnings]);
        return leftOut.FirstOrDefault(test => test.Tier == TestTier.Quick) is { } unfinished
            ? throw new CliException($"The time was up before the quick tier ended, at {unfinished.Name}; give --budget more time.")
            : run.Results.Any(r => r.Outcome == TestOutcome.Failed) ? CliException.Failed : 0;
    }

    private static string InCheckout(string path) => Path.Combine(RepositoryLayout.Root, path);

    private static async Task BuildAsync(CancellationToken cancellation)
    {
        Console.WriteLine("building the tests");

        // .ci/lint runs the analyzers.
        string[] arguments = ["Cluster.sln", "-restore", "-p:Configuration=Release", "-p:RunAnalyzers=false"];
        using var build = Process.Start(new ProcessStartInfo(InCheckout("services/msbuild.sh"), arguments)
        {
            WorkingDirectory = RepositoryLayout.Root,
        })!;
        if (await Tool.EndAsync(build, cancellation) != 0)
        {
            throw new CliException("The project does not build; the compiler's messages are above.");
        }
    }

    private async Task InstallAsync(CancellationToken cancellation)
    {
        foreach (int major in PostgresBinaries.SupportedMajors)
        {
            await PostgresBinaries.EnsureAsync(major, Console.WriteLine, cancellation);
        }

        if (filter is null)
        {
            _ = PostgresBinaries.RequireClient("psql");
        }

        await PgShim.EnsureAsync(cancellation);
    }

    private async Task<IReadOnlyList<TestMethod>> SelectAsync(CancellationToken cancellation)
    {
        var suites = await Task.WhenAll(TestSuite.In(RepositoryLayout.Root).Select(suite => suite.ListAsync(cancellation)));
        var tests = suites.SelectMany(suite => suite)
            .Where(test => test.Tier <= tier && !(test.IsSlow && tier == TestTier.Quick))
            .Where(test => test.Name.Contains(filter ?? "", StringComparison.OrdinalIgnoreCase)).ToList();
        if (tests.Count == 0)
        {
            Console.WriteLine(TestReport.Counts([]));
            throw new CliException($"No test has '{filter}' in its name{(tier == TestTier.Soak ? "" : "; soaks run only with --soak")}.");
        }

        return tests;
    }

    private async Task WriteCostsAsync(TestRun run, string logs, CancellationToken cancellation)
    {
        var lines = run.Results.OrderByDescending(r => r.Cpu)
            .Select(r => string.Create(CultureInfo.InvariantCulture, $"{r.OwnCpu:0.00}\t{r.SharedCpu:0.00}\t{r.Seconds:0.00}\t{r.Name}"))
            .Prepend("own_cpu_s\tshared_cpu_s\twall_s\ttest");
        await File.WriteAllLinesAsync(Path.Combine(logs, "costs.tsv"), lines, cancellation);
        if (recordsCosts)
        {
            await File.WriteAllLinesAsync(InCheckout(CostTable.File), CostTable.Format(run.ByTest), cancellation);
        }
    }
}
