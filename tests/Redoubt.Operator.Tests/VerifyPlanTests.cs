using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests;

/// <summary>When a test restore begins, and how it is judged.</summary>
public sealed class VerifyPlanTests
{
    private static readonly DateTime Three = new(2026, 3, 1, 3, 0, 0, DateTimeKind.Utc);
    private static readonly VerifyStatus Due = new() { Phase = VerifyPhases.Scheduled, Schedule = "0 3 * * *", NextTime = Three };
    private static readonly VerifyStatus Running = new() { Phase = VerifyPhases.Running, StartTime = Three, ExpectedLsn = "0/2000000" };

    [Theory]
    [InlineData("61 3 * * *", "cannot be read")]
    [InlineData("@often", "cannot be read")]
    [InlineData("0 3 30 2 *", "never matches a date")]
    public void A_bad_schedule_gets_one_sentence(string schedule, string words)
    {
        var plan = VerifyPlan.Of(new VerifyView(Source(Due, schedule), null, Three));
        Assert.Equal((VerifyPhases.Invalid, false), (plan.Status!.Phase, plan.Create));
        Assert.Contains(words, plan.Event!.Message, StringComparison.Ordinal);
        Assert.Equal(new VerifyPlan(plan.Status), VerifyPlan.Of(new VerifyView(Source(plan.Status, schedule), null, Three)));
    }

    [Fact]
    public void It_begins_when_it_is_due_and_there_is_something_to_restore()
    {
        Assert.Equal(Three, VerifyPlan.Of(new VerifyView(Source(null), null, Three.AddHours(-1))).Status!.NextTime);
        Assert.False(VerifyPlan.Of(new VerifyView(Source(Due), null, Three.AddSeconds(-1))).Create);
        Assert.True(VerifyPlan.Of(new VerifyView(Source(Due), null, Three.AddDays(9))).Create);
        Assert.Equal(Three.AddHours(1), VerifyPlan.Of(new VerifyView(Source(Due, "0 4 * * *"), null, Three)).Status!.NextTime);

        var (paused, empty) = (Source(Due), Source(Due));
        (paused.Spec.Paused, empty.Status!.Archive) = (true, null);
        foreach (var view in (VerifyView[])[new(paused, null, Three), new(empty, null, Three), new(Source(Due), Scratch(), Three)])
        {
            var plan = VerifyPlan.Of(view);
            Assert.Equal((VerifyPhases.Waiting, Three, false), (plan.Status!.Phase, plan.Status.NextTime!.Value, plan.Create));
        }
    }

    [Theory]
    [InlineData("0/2000000", true, "Ready", 1, "in 60 s")]
    [InlineData("0/2000000", false, "Ready", 359, null)]
    [InlineData("0/2000000", false, "Ready", 360, "longer than 6h")]
    [InlineData("0/2000000", true, "NotReady", 60, null)]
    [InlineData("0/1000000", true, "Ready", 1, "up to 0/1000000 only")]
    [InlineData("", true, "Ready", 1, null)]
    [InlineData(null, false, "QuotaExceeded", 14, null)]
    [InlineData(null, false, "QuotaExceeded", 15, "did not start: the reason")]
    public void It_succeeds_only_with_PostgreSQL_and_all_pages(string? lsn, bool copied, string reason, int minutes, string? verdict)
    {
        var scratch = Scratch();
        string type = reason == "Ready" ? ConditionTypes.Ready : ConditionTypes.Degraded;
        scratch.Status = new DatabaseClusterStatus
        {
            Restore = lsn is null ? null : new RestoreStatus { Lsn = lsn, Copied = copied },
            Conditions = [new() { Type = type, Status = "True", Reason = reason, Message = "the reason", LastTransitionTime = Three }],
        };
        var plan = VerifyPlan.Of(new VerifyView(Source(Running), scratch, Three.AddMinutes(minutes)));
        Assert.Equal(verdict is null ? null : scratch, plan.Delete);
        Assert.Equal(verdict is null ? VerifyPhases.Running : VerifyPhases.Scheduled, plan.Status!.Phase);
        Assert.Contains(verdict ?? "none", plan.Status.Last?.Message ?? "none", StringComparison.Ordinal);
        Assert.Equal(verdict == "in 60 s", plan.Status.LastSuccessTime is not null);
    }

    [Fact]
    public void The_timeout_can_be_set_in_minutes()
    {
        var source = Source(Running);
        source.Spec.ObjectStore!.VerifyTimeout = "90m";
        Assert.Null(VerifyPlan.Of(new VerifyView(source, Scratch(), Three.AddMinutes(89))).Delete);
        Assert.NotNull(VerifyPlan.Of(new VerifyView(source, Scratch(), Three.AddMinutes(90))).Delete);
    }

    [Fact]
    public void What_a_user_has_under_the_name_is_left_alone()
    {
        var theirs = new DatabaseCluster { Metadata = new V1ObjectMeta { Name = "shop-verify" } };
        var retained = new V1ObjectMeta { Name = "shop-verify-storage-0" };
        foreach (var view in (VerifyView[])[new(Source(Due), theirs, Three), new(Source(Due), null, Three) { Parts = [retained] }])
        {
            var plan = VerifyPlan.Of(view);
            Assert.Equal((VerifyResult.Failed, false), (plan.Status!.Last!.Result, plan.Create));
            Assert.Null(plan.Delete);
        }

        Assert.Null(VerifyPlan.Of(new VerifyView(null, theirs, Three)).Delete);
        var copy = Scratch();
        copy.Metadata.Name = "rescued";
        Assert.Null(ScratchClusterBuilder.SourceOf(copy));
    }

    [Fact]
    public void A_scratch_cluster_that_was_deleted_fails_the_test_restore() =>
        Assert.Equal(VerifyResult.Failed, VerifyPlan.Of(new VerifyView(Source(Running), null, Three)).Status!.Last!.Result);

    [Fact]
    public void The_scratch_cluster_has_the_labels_that_the_operator_selects_by_and_no_others()
    {
        var source = Source(Due);
        source.Metadata.Labels = new Dictionary<string, string> { ["shard"] = "a", ["app.kubernetes.io/instance"] = "argo" };
        var scratch = ScratchClusterBuilder.Build(source, OperatorHarness.Options with { ClusterSelector = "shard in (a,b)" }, Three);
        Assert.Equal([ScratchClusterBuilder.SourceLabel, "shard"], scratch.Metadata.Labels.Keys.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void The_scratch_cluster_admits_no_client() => Assert.Equal(["host all all all reject"], Scratch().Spec.Postgres.PgHba);

    /// <summary>An in-place restore copies <c>spec.objectStore</c> into the status, whose schema has no schedule.</summary>
    [Fact]
    public void The_schedule_does_not_reach_the_status() => Assert.DoesNotContain(
        "verify", KubernetesJson.Serialize(new RestoreStatus { ObjectStore = Source(null).Spec.ObjectStore }), StringComparison.Ordinal);

    private static DatabaseCluster Scratch() => ScratchClusterBuilder.Build(Source(null), OperatorHarness.Options, Three);

    private static DatabaseCluster Source(VerifyStatus? status, string schedule = "0 3 * * *") => new()
    {
        Metadata = new V1ObjectMeta { Name = "shop", NamespaceProperty = "default" },
        Spec = new DatabaseClusterSpec { ObjectStore = new ArchiveSpec { Url = "s3://backups/shop", Verify = schedule } },
        Status = new DatabaseClusterStatus { Archive = new ArchiveStatus { Lsn = "0/2000000" }, Verify = status },
    };
}
