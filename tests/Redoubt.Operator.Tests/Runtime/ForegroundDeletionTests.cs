using System.Collections.Concurrent;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>The garbage collector deletes a cluster's pods, Services and Secrets before the operator has finished with them.</summary>
public sealed class ForegroundDeletionTests
{
    [Fact]
    public async Task Storage_starts_again_and_the_claims_stay_until_the_archive_has_the_last_WAL()
    {
        await using var harness = await OperatorHarness.StartAsync();
        ArchiveUpTo("0/1000000");
        harness.Apply("{storage: {copies: 3}, deletionPolicy: Delete, objectStore: {url: 's3://backups/demo', region: eu}}");
        await harness.ReadyAsync();

        harness.Registry.Delete(harness.ClusterType, "default", "demo", new DeleteOptions { Propagation = "Foreground" });
        await harness.UntilAsync(
            () => Claims() < 3 || (harness.Cluster()!.Metadata.Finalizers is [Names.Finalizer] && harness.Pods(Names.Storage).Count == 3
                && harness.Cluster()!.Status!.Message!.Contains("the upload has not finished", StringComparison.Ordinal)),
            () => $"storage runs again: {harness.Cluster()?.Status?.Message}");
        Assert.Equal((3, 0), (Claims(), harness.Pods(Names.Compute).Count));
        Assert.NotNull(harness.Registry.TryGet(BuiltInTypes.Services, "default", Names.StorageService("demo")));
        Assert.NotNull(harness.Registry.TryGet(BuiltInTypes.Secrets, "default", Names.TlsSecret("demo", 1)));

        ArchiveUpTo("0/2000000");
        await harness.UntilAsync(() => harness.Cluster() is null, () => $"it is gone: {harness.Cluster()?.Status?.Message}");
        Assert.Equal(0, Claims());

        int Claims() => harness.Registry.List(BuiltInTypes.Claims, "default").Count;

        void ArchiveUpTo(string lsn) => harness.Node.Archive = Yaml.Documents(
            $"{{isWriter: true, lagMs: 0, end: {lsn}, at: {lsn}, window: {{from: 0/1000000, to: {lsn}}} }}").Single();
    }

    [Theory]
    [InlineData("")]
    [InlineData("objectStore: {url: 's3://backups/mistyped', region: eu}")]
    public async Task The_last_WAL_goes_to_an_archive_that_has_not_been_rolled_out_yet(string before)
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply($"{{storage: {{copies: 1}}, deletionPolicy: Delete, {before}}}");
        await harness.UntilAsync(() => PlanDraft.HadDatabase(harness.Cluster()!.Status), () => "the cluster to serve");
        await harness.StopOperatorAsync();
        harness.Apply("{storage: {copies: 1}, deletionPolicy: Delete, objectStore: {url: 's3://backups/final', region: eu}}");
        harness.Registry.Delete(harness.ClusterType, "default", "demo", new DeleteOptions());
        harness.StartOperator();

        await harness.UntilAsync(
            () => harness.Cluster() is null || harness.Pods(Names.Storage).Any(pod => pod.ToJsonString().Contains("backups/final")),
            () => $"storage to get the archive: {harness.Cluster()?.Status?.Message}");
        Assert.Single(harness.Registry.List(BuiltInTypes.Claims, "default"));
    }

    [Fact]
    public async Task A_complete_archive_at_the_former_URL_does_not_release_the_claims()
    {
        const string Spec = "storage: {copies: 1}, deletionPolicy: Delete";
        await using var harness = await OperatorHarness.StartAsync();
        harness.Node.Archive = Yaml.Documents(
            "{isWriter: true, lagMs: 0, end: 0/2000000, at: 0/2000000, window: {from: 0/1000000, to: 0/2000000} }").Single();
        harness.Apply($"{{{Spec}, objectStore: {{url: 's3://backups/former', region: eu}}}}");
        await harness.ReadyAsync();

        // The pause holds the rollout back.
        ConcurrentQueue<string> started = [];
        harness.Node.Started += started.Enqueue;
        harness.Apply($"{{{Spec}, paused: true, objectStore: {{url: 's3://backups/final', region: eu}}}}");
        harness.Registry.Delete(harness.ClusterType, "default", "demo", new DeleteOptions());

        await harness.UntilAsync(() => harness.Cluster() is null, () => $"it is gone: {harness.Cluster()?.Status?.Message}");
        Assert.Contains("demo-storage-0", started);
    }
}
