using System.Text.Json.Nodes;
using k8s;
using Redoubt.Control.Resources;
using Redoubt.Control.Restores;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>Test restores against an API server, with the rights that the chart gives the operator.</summary>
[Full]
public sealed class VerifyTests : IAsyncLifetime
{
    // As long as a name can be.
    private const string Name = "a-cluster-whose-name-has-forty-character";
    private static readonly string Scratch = ScratchClusterBuilder.NameFor(Name);
    private OperatorHarness _harness = null!;

    private VerifyStatus? Status => _harness.Cluster(Name)?.Status?.Verify;

    public async ValueTask InitializeAsync()
    {
        _harness = await OperatorHarness.StartAsync(withOperator: false);
        var window = new JsonObject { ["from"] = "0/1000000", ["to"] = "0/2000000", ["isOpen"] = true };
        _harness.Node.Archive = new JsonObject { ["isWriter"] = true, ["base"] = "0/1000000", ["at"] = "0/2000000", ["window"] = window };
        _harness.StartOperator();
        Apply(schedule: null);
        await _harness.ReadyAsync(Name);
        await UntilAsync(() => _harness.Cluster(Name)!.Status!.Archive?.Lsn is not null, "the archive has begun");
    }

    public ValueTask DisposeAsync() => _harness.DisposeAsync();

    [Fact]
    public async Task The_archive_is_restored_reported_and_removed_and_no_pod_restarts()
    {
        var pods = Uids(BuiltInTypes.Pods);
        var claims = Uids(BuiltInTypes.Claims);
        await BeginAsync();
        await UntilAsync(() => Status!.Phase == VerifyPhases.Running, "it runs");
        var spec = _harness.Cluster(Scratch)!.Spec;
        Assert.Equal((1, 0, "8MB"), (spec.Storage.Copies, spec.Replicas, $"{spec.Postgres.Parameters!["work_mem"]}"));
        Assert.Null(spec.ObjectStore);
        Assert.Equal(_harness.Cluster(Name)!.Status!.VolumeId, spec.Bootstrap.Restore!.VolumeId);

        await UntilAsync(() => Play() && Status!.Last is not null && _harness.Cluster(Scratch) is null, "it has ended");
        var last = Status!.Last!;
        Assert.Equal((VerifyResult.Succeeded, "0/2000000", "2026-03-01T03:00:00Z"), (last.Result, last.Lsn, last.Time));
        await UntilAsync(() => _harness.Events("VerifySucceeded").Count == 1, "the event");
        await UntilAsync(() => pods.SequenceEqual(Uids(BuiltInTypes.Pods)), "the pods are those of before");
        await UntilAsync(() => claims.SequenceEqual(Uids(BuiltInTypes.Claims)), "the claims are those of before");
        Assert.Equal(
            new DateTimeOffset(Status.LastSuccessTime!.Value).ToUnixTimeSeconds(),
            _harness.Metrics.Verify.LastSuccess.WithLabels("default", Name).Value);

        Apply(schedule: null);
        await UntilAsync(() => Status is null && !_harness.Metrics.Verify.Failed.GetAllLabelValues().Any(), "status and metrics are gone");
        await _harness.ReadyAsync(Name);
    }

    /// <summary>The operator dies at each write about the test restore: three of the status, the creation and the deletion.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task It_ends_and_is_removed_though_the_operator_is_killed_at_any_write(bool answerLost)
    {
        for (int writes = 1; writes <= 5; writes++)
        {
            await ScheduleAsync();
            await _harness.StopOperatorAsync();
            var cut = new CutAfter(writes, answerLost)
            {
                Counts = request => request.RequestUri!.Query.Contains("-verify", StringComparison.Ordinal)
                    || (request.Method != HttpMethod.Patch
                        && request.RequestUri.AbsolutePath.Contains(DatabaseCluster.Plural, StringComparison.Ordinal)),
            };
            MakeDue();
            _harness.StartOperator(cut);
            await UntilAsync(() => Play(answers: Status!.Phase == VerifyPhases.Running) && cut.Cut.Task.IsCompleted, $"write {writes}");
            await _harness.StopOperatorAsync();
            _harness.StartOperator();
            await UntilAsync(() => Play() && Status!.Last is not null && _harness.Cluster(Scratch) is null, $"end {writes}");
            Assert.Equal(VerifyResult.Succeeded, Status!.Last!.Result);
            await UntilAsync(() => _harness.Pods(Names.Restore).Count == 0, $"the garbage of {writes} is collected");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_running_one_is_removed_with_its_schedule_or_its_source(bool deletesSource)
    {
        await BeginAsync();
        await UntilAsync(() => _harness.Cluster(Scratch)?.Status?.Phase is not null && _harness.Pods(Names.Restore).Count == 1, "it runs");
        Assert.DoesNotContain(_harness.Metrics.ClusterReady.GetAllLabelValues(), labels => labels[1] == Scratch);
        await _harness.StopOperatorAsync();
        if (deletesSource)
        {
            _harness.Registry.Delete(_harness.ClusterType, "default", Name, new DeleteOptions());
        }
        else
        {
            Apply(schedule: null);
        }

        _harness.StartOperator();
        await UntilAsync(() => _harness.Cluster(Scratch) is null && Status is null, "it is gone");
    }

    [Fact]
    public async Task A_quota_fails_it_and_leaves_the_source_ready()
    {
        _harness.Create("{apiVersion: v1, kind: ResourceQuota, metadata: {name: q, namespace: default}, "
            + "spec: {hard: {count/databaseclusters.redoubt.dev: '1'}}}");
        await BeginAsync();
        await UntilAsync(() => _harness.Events("VerifyFailed").Count == 1, "it fails");
        Assert.Contains("exceeded quota", Status!.Last!.Message, StringComparison.Ordinal);
        Assert.Equal(1, _harness.Metrics.Verify.Failed.WithLabels("default", Name).Value);
        await _harness.ReadyAsync(Name);
    }

    private void Apply(string? schedule) => _harness.Apply(
        "{storage: {copies: 3}, postgres: {parameters: {work_mem: 8MB}}, retention: 7d, "
        + $"objectStore: {{url: 's3://backups/a', region: r{(schedule is null ? "" : $", verify: '{schedule}'")}}}}}",
        Name);

    private async Task BeginAsync()
    {
        await ScheduleAsync();
        MakeDue();
    }

    private Task ScheduleAsync()
    {
        Apply("0 0 29 2 *");
        return UntilAsync(() => Status?.Phase == VerifyPhases.Scheduled, "it is scheduled");
    }

    /// <summary>Moves the next time into the past, and forgets the last result.</summary>
    private void MakeDue()
    {
        var verify = _harness.Registry.Get(_harness.ClusterType, "default", Name).Object("status", "verify")!.Clone();
        verify["nextTime"] = "2020-01-01T00:00:00Z";
        verify.Remove("last");
        var cluster = Yaml.Documents("{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseCluster}").Single();
        cluster.Child("status")["verify"] = verify;

        // As the operator's own field manager: it could not remove a field that another one has written.
        _harness.Registry.Apply(_harness.ClusterType, "default", Name, cluster, "status", new($"{KubeApi.FieldManager}-verify"));
    }

    /// <summary>Plays the pod that finds the end of the archive, if it answers.</summary>
    private bool Play(bool answers = true)
    {
        foreach (var finder in _harness.Pods(Names.Restore).Where(pod => answers && pod.Text("status", "phase") == "Running"))
        {
            var point = new ArchivePoint("s3://backups/a", null, 0x1000000, 0x2000000);
            string volume = _harness.Cluster(Name)!.Status!.VolumeId!;
            var target = new LocatedTarget(volume, point, "0/2000000", "2026-03-01T03:00:00Z", 17, 1);
            try
            {
                _harness.Node.Kill(finder.Name(), 0, "Completed", target.ToJson());
            }
            catch (ApiException e) when (e.Code == 404)
            {
                // Deleted meanwhile.
            }
        }

        return true;
    }

    private List<string> Uids(ResourceType type) =>
        [.. _harness.Registry.List(type, "default").Select(o => o.Uid()).Order(StringComparer.Ordinal)];

    private Task UntilAsync(Func<bool> condition, string what) => _harness.UntilAsync(
        condition, () => $"{what}: {KubernetesJson.Serialize(Status ?? new())}; scratch: {_harness.Cluster(Scratch)?.Status?.Message}");
}
