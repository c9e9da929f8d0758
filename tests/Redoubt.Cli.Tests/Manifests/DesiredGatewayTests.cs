using Redoubt.Control.Gateway;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;
using Redoubt.Local.Up;

namespace Redoubt.Cli.Tests.Manifests;

/// <summary>What options and manifest make of a cluster's gateway.</summary>
public sealed class DesiredGatewayTests
{
    private static readonly UpRequest Plain = new("a");
    private static readonly GatewaySettings Bare = new([], null);

    [Fact]
    public void The_gateway_and_its_idle_time_stay_until_each_is_turned_off()
    {
        Assert.Null(DesiredSpec.Of(null, Plain with { SleepAfter = "never" }).Gateway);
        var sleepy = DesiredSpec.Of(null, Plain with { SleepAfter = "5m" });
        Assert.Equal(300_000, sleepy.Gateway!.SleepAfterMs);
        Assert.Equal(sleepy.Gateway, DesiredSpec.Of(sleepy, Plain).Gateway);
        Assert.Equal(sleepy.Gateway, Apply(sleepy, "{}").Gateway);
        Assert.Equal(Bare, DesiredSpec.Of(sleepy, Plain with { SleepAfter = "never" }).Gateway);
        Assert.Equal(sleepy.GatewayPort, Apply(sleepy, "{gateway: {}}").GatewayPort);
        Assert.True(DesiredSpec.Of(sleepy, Plain with { GatewayPort = 6432 }) is { GatewayPort: 6432, Gateway.SleepAfterMs: 300_000 });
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

    [Fact]
    public void A_gateway_keeps_its_port_when_an_option_takes_it_over_from_the_manifest()
    {
        var declared = DesiredSpec.Of(null, Plain with { GatewayPort = 6141, Manifest = ManifestReaderTests.Read("{gateway: {}}") });
        var bare = Plain with { Manifest = ManifestReaderTests.Read("{}") };
        UpRequest[] requests = [bare with { Gateway = true }, bare with { Pool = "5" }, bare with { SleepAfter = "5m" }];
        Assert.All(requests, request => Assert.Equal(6141, DesiredSpec.Of(declared, request).GatewayPort));
    }

    [Fact]
    public void Pool_and_reads_imply_the_gateway_and_stay_until_each_is_turned_off()
    {
        Assert.Null(DesiredSpec.Of(null, Plain with { Pool = "off", Reads = "primary" }).Gateway);
        Assert.Equal(GatewayReads.ReadOnly, DesiredSpec.Of(null, Plain with { Reads = "read-only" }).Gateway!.Reads);
        var both = DesiredSpec.Of(DesiredSpec.Of(null, Plain with { Pool = "20" }), Plain with { Reads = "auto" });
        Assert.True(both.Gateway is { PoolSize: 20, Reads: GatewayReads.Auto });
        Assert.Equal(both.Gateway, DesiredSpec.Of(both, Plain with { Gateway = true }).Gateway);
        Assert.Equal(
            Bare, DesiredSpec.Of(both, Plain with { Pool = "off", Reads = "primary" }).Gateway);
        Assert.Null(DesiredSpec.Of(both, Plain with { Gateway = false, Pool = "off" }).Gateway);
    }

    [Fact]
    public void A_declared_pool_and_declared_reads_follow_the_manifest()
    {
        var declared = Apply(null, "{gateway: {pool: {size: 5, queueLength: 7, queueTimeout: 2m}, reads: ReadOnly}}");
        Assert.True(declared.Gateway is { PoolSize: 5, PoolQueueLength: 7, PoolQueueTimeoutMs: 120_000, Reads: GatewayReads.ReadOnly });
        Assert.Equal(
            Bare with { PoolSize = 20 },
            Apply(declared, "{gateway: {pool: {}}}").Gateway);
        Assert.Equal(declared.Gateway with { PoolSize = 9 }, DesiredSpec.Of(declared, Plain with { Pool = "9" }).Gateway);
        Assert.True(DesiredSpec.Of(declared, Plain with { Pool = "off" }).Gateway is { PoolQueueLength: null, PoolQueueTimeoutMs: null });
        Assert.Contains(
            "The manifest has no spec.gateway.pool: pooling ends.",
            ManifestNotices.Of(ManifestReaderTests.Read("{gateway: {}}"), declared, Apply(declared, "{gateway: {}}")));
    }

    [Theory]
    [InlineData("{pool: {size: 0}}", "spec.gateway.pool.size is not a number from 1 to 10000")]
    [InlineData("{pool: {queueLength: 0}}", "spec.gateway.pool.queueLength")]
    [InlineData("{pool: {queueTimeout: 30d}}", "500ms, 30s or 2min")]
    [InlineData("{reads: always}", "ReadOnly")]
    public void A_manifest_with_an_impossible_pool_or_reads_is_refused(string gateway, string message) => Assert.Contains(
        message, Assert.Throws<CliException>(() => Apply(null, $"{{gateway: {gateway}}}")).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(null, "0", null, "--pool '0' is not a number of backends; write 1 to 10000")]
    [InlineData(null, "-1", null, "--pool '-1'")]
    [InlineData(null, "10001", null, "--pool '10001'")]
    [InlineData(null, "99999999999", null, "or off")]
    [InlineData(null, null, "1", "write primary, read-only or auto")]
    [InlineData(false, "20", null, "--pool needs a gateway")]
    [InlineData(false, null, "auto", "--reads needs a gateway")]
    public void An_impossible_pool_or_reads_is_wrong_usage(bool? gateway, string? pool, string? reads, string message)
    {
        var refusal = Assert.Throws<CliException>(() => DesiredSpec.Of(null, Plain with { Gateway = gateway, Pool = pool, Reads = reads }));
        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(CliException.WrongUsage, refusal.ExitCode);
    }

    [Theory]
    [InlineData("{gateway: {}, sleepAfter: 5m}", null)]
    [InlineData("{gateway: {pool: {size: 5, queueTimeout: 1s}, reads: Auto}}", null)]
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
