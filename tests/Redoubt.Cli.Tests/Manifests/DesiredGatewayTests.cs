using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;
using Redoubt.Local.Up;

namespace Redoubt.Cli.Tests.Manifests;

/// <summary>What options and manifest make of a cluster's gateway.</summary>
public sealed class DesiredGatewayTests
{
    private static readonly UpRequest Plain = new("a");

    [Fact]
    public void The_gateway_and_its_idle_time_stay_until_each_is_turned_off()
    {
        Assert.Null(DesiredSpec.Of(null, Plain with { SleepAfter = "never" }).Gateway);
        var sleepy = DesiredSpec.Of(null, Plain with { SleepAfter = "5m" });
        Assert.Equal(300_000, sleepy.Gateway!.SleepAfterMs);
        Assert.Equal(sleepy.Gateway, DesiredSpec.Of(sleepy, Plain).Gateway);
        Assert.Equal(sleepy.Gateway, Apply(sleepy, "{}").Gateway);
        Assert.Equal(new LocalGatewaySpec(sleepy.Gateway.Port), DesiredSpec.Of(sleepy, Plain with { SleepAfter = "never" }).Gateway);
        Assert.Equal(new LocalGatewaySpec(6432, 300_000), DesiredSpec.Of(sleepy, Plain with { GatewayPort = 6432 }).Gateway);
        Assert.Null(DesiredSpec.Of(sleepy, Plain with { Gateway = false }).Gateway);
    }

    [Fact]
    public void A_declared_gateway_follows_the_manifest()
    {
        var declared = Apply(null, "{sleepAfter: 30s}");
        Assert.Equal(30_000, declared.Gateway!.SleepAfterMs);
        Assert.Equal(declared.Gateway with { SleepAfterMs = null }, Apply(declared, "{gateway: {}}").Gateway);
        var ended = Apply(declared, "{}");
        Assert.Null(ended.Gateway);
        Assert.Contains(
            "The manifest has no spec.gateway any more: the gateway ends.",
            ManifestNotices.Of(ManifestReaderTests.Read("{}"), declared, ended));
    }

    [Theory]
    [InlineData("{gateway: {}, sleepAfter: 5m}", null)]
    [InlineData("{gateway: {instances: 3, releasePodAfter: 1h}}", "spec.gateway.instances, spec.gateway.releasePodAfter")]
    public void What_only_Kubernetes_does_with_a_gateway_is_named(string spec, string? named) => Assert.Equal(
        named is null ? null : $"Not applied, because only Kubernetes supports them: {named}.",
        KubernetesOnly.In(ManifestReaderTests.Read(spec)));

    [Theory]
    [InlineData(null, null, "soon", "--sleep-after 'soon' is not a duration")]
    [InlineData(null, null, "5", "has no unit")]
    [InlineData(null, null, "-5m", "--sleep-after")]
    [InlineData(null, null, "0", "write 1s or more, or never")]
    [InlineData(null, null, "10ms", "too short")]
    [InlineData(null, 0, null, "not a valid port")]
    [InlineData(null, 5432, null, "cannot both have port 5432")]
    [InlineData(false, null, "5m", "--sleep-after needs a gateway")]
    [InlineData(false, 6432, null, "--gateway-port needs a gateway")]
    public void What_cannot_be_is_wrong_usage(bool? gateway, int? port, string? sleepAfter, string message)
    {
        var refusal = Assert.Throws<CliException>(
            () => DesiredSpec.Of(null, Plain with { Gateway = gateway, GatewayPort = port, SleepAfter = sleepAfter }));
        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(CliException.WrongUsage, refusal.ExitCode);
    }

    private static ClusterSpec Apply(ClusterSpec? existing, string spec) =>
        DesiredSpec.Of(existing, Plain with { Manifest = ManifestReaderTests.Read(spec) });
}
