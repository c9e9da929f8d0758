using Redoubt.Compute.CustomMetrics;

namespace Redoubt.Compute.Tests.CustomMetrics;

/// <summary>How files in CloudNativePG's format are read.</summary>
public sealed class QueryFolderTests : IDisposable
{
    private const string Up = "query: SELECT 1 AS up, metrics: [{up: {usage: GAUGE}}]";

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-queries-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("{" + Up + ", timeout: 5}", "the key 'timeout' is unknown; use query, metrics")]
    [InlineData("{query: x, metrics: [{up: {usage: GAUGE, metrics_mapping: {a: 1}}}]}", "column 'up': the key 'metrics_mapping' is")]
    [InlineData("{query: x, metrics: [{up: {usage: gauge}}]}", "write one of DISCARD, LABEL, COUNTER, GAUGE, MAPPEDMETRIC, DURATION")]
    [InlineData("{query: x, metrics: [{up: {usage: MAPPEDMETRIC}}]}", "metric_mapping need each other")]
    [InlineData("{query: x, metrics: [{a-b: {usage: GAUGE}}]}", "'cnpg_bad_a-b' is not a name for Prometheus")]
    [InlineData("{query: x, metrics: [{a: {usage: HISTOGRAM}}, {a_sum: {usage: GAUGE}}]}", "in metrics twice")]
    [InlineData("{query: x, metrics: [{a: {usage: HISTOGRAM}}, {le: {usage: LABEL}}]}", "has the label le already")]
    [InlineData("{query: x}", "metrics is not a list of columns")]
    [InlineData("{metrics: []}", "query is missing")]
    [InlineData("{" + Up + ", primary: maybe}", "write true or false")]
    [InlineData("{" + Up + ", cache_seconds: 5m}", "cache_seconds is not a whole number")]
    [InlineData("{" + Up + ", runonserver: new}", "'new' is not a range of versions")]
    [InlineData("{" + Up + ", target_databases: shop}", "target_databases is not a list")]
    [InlineData("{" + Up + ", target_databases: ['shop[']}", "'shop[' is not a pattern")]
    [InlineData("text", "it is not a mapping")]
    public void A_bad_query_is_refused_by_name_and_the_others_stay(string query, string problem)
    {
        var read = Read($"bad: {query}\ngood: {{{Up}}}");
        Assert.Equal(["good"], read.Queries.Keys);
        Assert.StartsWith("file-0, query 'bad': ", read.Problems["bad"], StringComparison.Ordinal);
        Assert.Contains(problem, read.Problems["bad"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, "it does not exist")]
    [InlineData("hunter2", "it is not a mapping of queries")]
    [InlineData("a: b\nc: {hunter2", "this is not YAML")]
    [InlineData("a: b\na: hunter2", "line 2: this key is in its mapping already")]
    [InlineData("a: &a [*a]", "an alias has no anchor")]
    [InlineData("a: b\n---\nc: d", "a second document")]
    public void A_bad_file_is_refused_without_its_values_and_the_others_stay(string? text, string problem)
    {
        var read = Read(text, $"good: {{{Up}}}");
        Assert.Equal(["good"], read.Queries.Keys);
        Assert.Contains(problem, read.Problems["file-0"], StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", read.Problems["file-0"], StringComparison.Ordinal);
    }

    [Fact]
    public void Deep_nesting_does_not_overflow_the_stack() =>
        Assert.Contains("nested", Read(string.Concat(Enumerable.Repeat("- ", 100_000))).Problems["file-0"], StringComparison.Ordinal);

    [Fact]
    public void A_later_file_replaces_a_query_and_anchors_are_followed()
    {
        var read = Read("a: {}", "", $"a: &base {{{Up}, master: yes}}\nb: {{name: c, <<: *base, cache_seconds: 300}}\n---\n");
        Assert.Empty(read.Problems);
        Assert.Equal(
            [("cnpg_a_up", true, 30), ("cnpg_c_up", true, 300)],
            read.Queries.Values.Select(query => (query.Columns[0].Name, query.IsForPrimary, (int)query.Period.TotalSeconds)));
        Assert.False(read.Reread());
    }

    [Theory]
    [InlineData(">=17.0.0", true)]
    [InlineData("<17.0.0", false)]
    [InlineData(">=12.0.0 <=17.0.0", false)]
    [InlineData(">= 12, <= 17", true)]
    [InlineData(">17", false)]
    [InlineData("17.0.4", true)]
    [InlineData("!=17.x", false)]
    [InlineData("<15.0.0 || ^17.0.2", true)]
    [InlineData("~17.0.5", false)]
    [InlineData("15 - 17", true)]
    [InlineData("*", true)]
    public void A_range_judges_PostgreSQL_17_4(string range, bool holds) => Assert.Equal(holds, new VersionRange(range).Contains(170004));

    [Theory]
    [InlineData("*", "a.b", true)]
    [InlineData("shop_?", "shop_12", false)]
    [InlineData("shop_[0-9]", "shop_1", true)]
    [InlineData("shop_[^0-9]", "shop_1", false)]
    [InlineData("a.*", "abc", false)]
    [InlineData(@"a\*?", "a*b", true)]
    public void A_pattern_is_a_shells(string pattern, string database, bool matches) =>
        Assert.Equal(matches, DatabasePattern.Parse(pattern).IsMatch(database));

    private QueryFolder Read(params string?[] files)
    {
        File.WriteAllLines(Path.Combine(_folder, "sources"), files.Select((_, i) => $"file-{i}"));
        foreach (var (i, text) in files.Index().Where(file => file.Item is not null))
        {
            File.WriteAllText(Path.Combine(_folder, $"file-{i}"), text);
        }

        var folder = new QueryFolder(_folder);
        Assert.True(folder.Reread());
        return folder;
    }
}
