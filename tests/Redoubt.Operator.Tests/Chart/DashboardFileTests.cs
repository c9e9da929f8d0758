namespace Redoubt.Operator.Tests.Chart;

/// <summary>The checks of tests/dashboards that need no cluster. The first run downloads Grafana's npm packages.</summary>
[Full]
public sealed class DashboardFileTests
{
    [Fact]
    public Task Dashboards_are_what_their_source_generates() => NodeAsync("charts/dashboards/generate.mjs", "--check");

    [Fact]
    public Task Panels_fit_the_schema_of_Grafana_and_have_an_expectation_in_each_state() => NodeAsync("tests/dashboards/check-files.mjs");

    [Fact]
    public Task Panels_leave_out_fenced_primaries_kept_volumes_and_stale_statistics()
    {
        Assert.SkipWhen(CondaForge.OnPath("promtool") is null, "promtool is not installed: apt-get install prometheus");
        return NodeAsync("tests/dashboards/check-cases.mjs");
    }

    private static async Task NodeAsync(params string[] arguments)
    {
        Assert.SkipWhen(CondaForge.OnPath("npm") is null, "npm is not installed; install Node.js 26");
        var (exitCode, output, errors) = await Tools.RunAsync("node", Repository.PathOf(), null, arguments);
        Assert.True(exitCode == 0, output + errors);
    }
}
