using System.Text;
using Redoubt.Compute.Copies;
using Redoubt.Compute.Postgres;

namespace Redoubt.Compute.Tests;

/// <summary>Which copies refuse outbound connections, and which inherited parameters they ignore.</summary>
public sealed class CopyIsolationTests
{
    private const string Copy = "11111111-2222-3333-4444-555555555555";
    private const string Source = "99999999-2222-3333-4444-555555555555";

    [Theory]
    [InlineData("", "", false, true)]
    [InlineData($"1\n{Source} 5 6\n", $"1\n{Source}\n", false, true)]
    [InlineData($"1\n{Copy} 5 0\n", $"1\n{Copy}\n", false, true)]
    [InlineData($"1\n{Copy} 5 6\n", $"1\n{Copy}\n", false, true)]
    [InlineData($"1\n{Copy} 5 6\n", "", false, false)]
    [InlineData($"1\n{Copy} 5 6\n", "", true, true)]
    public void All_are_isolated_but_clusters_that_have_served_under_an_earlier_release(
        string holds, string format1, bool isBranch, bool isIsolated) =>
        Assert.Equal(isIsolated, Isolated(holds, format1, isBranch) is not null);

    [Fact]
    public void Another_format_is_refused() =>
        Assert.Throws<InvalidOperationException>(() => Isolated($"1\n{Copy} 5 6\n", $"2\n{Copy}\n", isBranch: false));

    [Theory]
    [InlineData("synchronous_standby_names", "*", false, true)]
    [InlineData("synchronous_standby_names", "external_a", false, false)]
    [InlineData("synchronous_standby_names", "external_a", true, true)]
    [InlineData("redoubt.outbound", $"* for {Source}", false, true)]
    [InlineData("redoubt.outbound", $"* for {Copy}", false, false)]
    public void What_is_ignored_gets_a_warning(string name, string value, bool isBranch, bool isIgnored) => Assert.Equal(
        isIgnored, CopyParameters.OfIsolated(new Dictionary<string, string> { [name] = value }, Guid.Parse(Copy), isBranch).Any());

    private static Guid? Isolated(string holds, string record, bool isBranch) => IsolationRecord.IsolatedCopy(
        Guid.Parse(Copy),
        isBranch,
        [(HoldRecord.Path, Encoding.UTF8.GetBytes(holds)), (IsolationRecord.Path, Encoding.UTF8.GetBytes(record))]);
}
