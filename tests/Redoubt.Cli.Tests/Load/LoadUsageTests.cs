using System.CommandLine;
using Redoubt.Cli.Shell;
using Redoubt.Cli.Tests.Manifests;
using Redoubt.Control.Load;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;
using Redoubt.Local.Up;

namespace Redoubt.Cli.Tests.Load;

/// <summary>What <c>load</c> and <c>up --load-history</c> make of their arguments, before any cluster is asked.</summary>
public sealed class LoadUsageTests
{
    private static readonly DateTimeOffset Now = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly UpRequest Plain = new("a");

    [Theory]
    [InlineData(null, null, 60, null)]
    [InlineData("15m", "now", 15, null)]
    [InlineData("2 hours ago", "1h", 120, 60)]
    [InlineData(null, "03:10", 590, 530)]
    [InlineData("2026-03-01 12:30+01", "tomorrow", 30, null)]
    public void A_range_is_an_hour_unless_it_is_given_and_ends_now_at_the_latest(string? since, string? until, int from, int? to)
    {
        var query = new LoadArguments { Since = since, Until = until }.ToQuery(Now);
        Assert.Equal((from, to), ((int)(Now - query.From).TotalMinutes, (int?)(Now - query.To)?.TotalMinutes));
    }

    [Theory]
    [InlineData("--since soon", 2, "--since 'soon' is not a valid time")]
    [InlineData("--since 2999-01-01", 2, "is in the future")]
    [InlineData("--since 1h --until 2h", 2, "swap them")]
    [InlineData("--since 0s", 2, "is empty")]
    [InlineData("--until 0001-01-01", 2, "1970")]
    [InlineData("--by database", 2, "write wait, query, user or application")]
    [InlineData("--branch ../x", 2, "is not a valid branch name")]
    [InlineData("-o sql", 2, "json")]
    [InlineData("--by user", 1, "There is no cluster")]
    public async Task Wrong_input_gets_one_sentence(string line, int exitCode, string expected)
    {
        string missing = Path.Combine(Path.GetTempPath(), $"redoubt-{Guid.NewGuid():N}");
        var refusal = await Assert.ThrowsAsync<CliException>(() => CommandTree.Parse(["load", "--dir", missing, .. line.Split(' ')])
            .InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false }));
        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(exitCode, refusal.ExitCode);
    }

    [Fact]
    public void The_option_stays_and_a_manifests_field_goes_with_the_field()
    {
        Assert.Null(DesiredSpec.Of(null, Plain with { LoadHistory = "168h" }).LoadHistory);
        var off = DesiredSpec.Of(null, Plain with { LoadHistory = "off" });
        Assert.Equal(("off", "off"), (DesiredSpec.Of(off, Plain).LoadHistory, Apply(off, "{}").LoadHistory));

        const string Day = "{monitoring: {loadHistory: 24h}}";
        var declared = Apply(off, Day);
        Assert.Equal("1d", DesiredSpec.Of(declared, Plain).LoadHistory);
        Assert.Null(Apply(declared, "{}").LoadHistory);
        Assert.Equal("2h", DesiredSpec.Of(null, Plain with { LoadHistory = "2h", Manifest = ManifestReaderTests.Read(Day) }).LoadHistory);
        Assert.Equal(
            "Not applied, because only Kubernetes supports them: spec.monitoring.podMonitor.",
            KubernetesOnly.In(ManifestReaderTests.Read("{monitoring: {loadHistory: 'off', podMonitor: true}}")));
        Assert.Contains("put it in quotes", Assert.Throws<CliException>(() => Apply(null, "{monitoring: {loadHistory: off}}")).Message);
    }

    [Theory]
    [InlineData("8d")]
    [InlineData("30min")]
    [InlineData("7")]
    [InlineData("on")]
    public void A_length_that_is_not_possible_is_wrong_usage(string text)
    {
        var refusal = Assert.Throws<CliException>(() => DesiredSpec.Of(null, Plain with { LoadHistory = text }));
        Assert.Equal(
            (CliException.WrongUsage, $"--load-history '{text}' is not possible; write 1h to 7d, or off."),
            (refusal.ExitCode, refusal.Message));
        Assert.Throws<CliException>(() => Apply(null, $"{{monitoring: {{loadHistory: '{text}'}}}}"));
    }

    private static ClusterSpec Apply(ClusterSpec? existing, string spec) =>
        DesiredSpec.Of(existing, Plain with { Manifest = ManifestReaderTests.Read(spec) });
}
