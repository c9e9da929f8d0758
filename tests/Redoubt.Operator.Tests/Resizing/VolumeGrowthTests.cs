using System.Net;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Reconcile;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Plans;

namespace Redoubt.Operator.Tests.Resizing;

/// <summary>Plans for six copies of 10Gi with <c>spec.storage.autoGrow</c>, each applied to what the next one sees.</summary>
public sealed class VolumeGrowthTests
{
    private const long Gi = 1L << 30;
    private ClusterSnapshot _seen = Observations.Of("ready");

    public VolumeGrowthTests()
    {
        Storage.AutoGrow = new AutoGrowSpec { Limit = "20Gi" };
        Provide(0, 1, 2, 3, 4, 5);
    }

    private StorageSpec Storage => _seen.Cluster.Spec.Storage;

    private string Sizes => string.Join(' ', _seen.Claims.Select(c => c.Spec.Resources.Requests["storage"]));

    [Theory]
    [InlineData(21, 0, "ample", null, "25%", "10Gi")]
    [InlineData(19, 0, "ample", null, "25%", "13Gi")]
    [InlineData(19, 0, "ample", null, "5Gi", "15Gi")]
    [InlineData(19, 0, "ample", null, "999%", "20Gi")]
    [InlineData(0, 0, "full", null, "25%", "13Gi")]
    [InlineData(25, 0, "low", null, "25%", "13Gi")]
    [InlineData(40, 30, "ample", null, "25%", "13Gi")]
    [InlineData(40, 0, "ample", 2e6, "25%", "13Gi")]
    [InlineData(40, 0, "ample", 1e6, "25%", "10Gi")]
    [InlineData(60, 0, "ample", 1e9, "25%", "10Gi")]
    public void All_claims_grow_when_one_copy_is_short(
        int freePercent, int lowPercent, string state, double? rate, string step, string size)
    {
        Storage.AutoGrow!.Step = step;
        Report(2, new DiskReport(10 * Gi, Gi * freePercent / 10, state, "") { LowBelow = Gi * lowPercent / 10 }, rate);
        Plan();
        Assert.Equal(All(size), Sizes);
        Assert.Equal((size, "10Gi"), (Plan().Status!.StorageSize, Storage.Size));
    }

    [Theory]
    [InlineData(Gi, "10Gi")]
    [InlineData(Gi / 10, "13Gi")]
    public void The_history_window_yields_before_a_volume_grows(long historyBytes, string size)
    {
        Report(2, new DiskReport(10 * Gi, Gi * 18 / 10, "ample", ""), history: new HistoryReport { Bytes = historyBytes });
        Plan();
        Assert.Equal(All(size), Sizes);
    }

    [Theory]
    [InlineData(Gi, "ample", "10Gi")]
    [InlineData(Gi / 10, "ample", "13Gi")]
    [InlineData(Gi, "low", "13Gi")]
    public void Dropped_tables_are_collected_before_a_volume_grows(long reclaimable, string state, string size)
    {
        Report(2, new DiskReport(10 * Gi, Gi * 18 / 10, state, "") { Reclaimable = reclaimable });
        Plan();
        Assert.Equal(All(size), Sizes);
    }

    [Fact]
    public void History_that_fills_a_volume_is_no_trend()
    {
        var (fill, disk) = (new Operator.Reconcile.FillRate(), new DiskReport(10 * Gi, 4 * Gi, "ample", ""));
        for (int minute = 0; minute < 3; minute++)
        {
            fill.Note(disk with { Free = disk.Free - (minute * Gi) }, DateTimeOffset.UnixEpoch.AddMinutes(minute), minute * Gi);
        }

        Report(2, disk with { Free = 2 * Gi }, fill.BytesPerSecond, new HistoryReport { Bytes = 2 * Gi });
        Plan();
        Assert.Equal(All("10Gi"), Sizes);
    }

    [Fact]
    public void A_resize_is_awaited_until_the_file_system_has_grown_and_a_stuck_claim_holds_back_no_other()
    {
        Fill(0);
        Assert.Contains(Plan().Steps.SelectMany(s => s.Told), e => e.Message.Contains("13Gi, because demo-storage-0 has less than 20%"));
        Assert.Equal("Resizing", Condition(Plan()).Reason);
        Claim(0).Status.Capacity["storage"] = new("13Gi");
        Plan();
        Assert.Equal(All("13Gi"), Sizes);

        Provide(0, 1, 2, 3, 4);
        Fill(0);
        Plan();
        Assert.Equal("17Gi 17Gi 17Gi 17Gi 17Gi 13Gi", Sizes);
        Provide(0, 1, 2, 3, 4);
        Assert.Equal("Resizing", Condition(Plan()).Reason);
        _seen = _seen with { Now = _seen.Now.AddMinutes(11) };
        Assert.Contains("demo-storage-5 has not grown in ten minutes", Condition(Plan()).Message);

        Provide(5);
        Assert.Null(Plan().Status!.StorageResizingSince);
        Assert.Equal(All("17Gi"), Sizes);
    }

    [Theory]
    [InlineData(0, 0, "demo-storage-1 has less than 20% free")]
    [InlineData(Gi, 0, "start its consumer, or drop the slot")]
    [InlineData(0, Gi, "see the condition Archiving")]
    public void The_limit_is_told_once_with_the_cause_and_a_higher_one_ends_it(long slots, long archive, string ending)
    {
        Storage.AutoGrow!.Limit = "10Gi";
        Report(1, new DiskReport(10 * Gi, Gi, "ample", "") { HeldForSlots = slots, HeldForArchive = archive });
        var plan = Plan();
        Assert.Equal(("False", "VolumeLimitReached"), (Condition(plan).Status, Condition(plan).Reason));
        Assert.Equal("Degraded: size", plan.Status!.Phase);
        Assert.EndsWith(ending, Assert.Single(plan.Events.Where(e => e.Reason == "VolumeLimitReached").Distinct()).Message);
        Assert.DoesNotContain(plan.Status.Conditions!, c => c.Type == ConditionTypes.Stalled);
        Assert.Empty(Plan().Events);
        Assert.Equal(All("10Gi"), Sizes);

        Storage.AutoGrow.Limit = "11500M";
        Assert.Equal("True", Condition(Plan()).Status);
        Assert.Equal(All("11500M"), Sizes);
    }

    [Fact]
    public void A_class_without_expansion_is_told_before_space_is_short()
    {
        _seen.StorageClasses[0].AllowVolumeExpansion = false;
        var plan = Plan();
        Assert.Equal(("VolumeCannotGrow", "Ready"), (Condition(plan).Reason, plan.Status!.Phase));
        Assert.Contains(plan.Events, e => e is { Warning: true, Reason: "VolumeCannotGrow" });
        Fill(0);
        Assert.Equal("Degraded: size", Plan().Status!.Phase);
        Assert.Equal(All("10Gi"), Sizes);
    }

    [Fact]
    public void An_error_of_the_provider_and_a_refusal_of_the_server_are_quoted()
    {
        Fill(0);
        var quota = new KubeApiException(HttpStatusCode.Forbidden, "Forbidden", "exceeded quota: team");
        var claim = StepSubject.Of(ResourceType.Claims, "demo-storage-3");
        var refused = ClusterPlanner.Plan(_seen with { Refusals = [new Refusal(claim, 1, quota)] });
        Assert.Contains("demo-storage-3 cannot be resized: exceeded quota", Condition(refused).Message);

        Plan();
        Claim(4).Status.Conditions = [new() { Type = "ControllerResizeError", Status = "True", Message = "wait six hours" }];
        var plan = Plan();
        Assert.Contains("demo-storage-4 cannot be resized: wait six hours", Condition(plan).Message);
        Assert.Contains(plan.Events, e => e.Reason == "VolumeResizeFailed");
    }

    [Fact]
    public void A_step_begins_at_what_the_provider_has_given()
    {
        Claim(0).Status.Capacity["storage"] = new("16Gi");
        Report(0, new DiskReport(16 * Gi, Gi, "low", ""));
        Plan();
        Assert.Equal(All("20Gi"), Sizes);
    }

    [Theory]
    [InlineData(null, "10Gi", "13Gi")]
    [InlineData("11Gi", "11Gi", "13Gi")]
    [InlineData("20Gi", "12Gi", "13Gi")]
    [InlineData("20Gi", "15Gi", "15Gi")]
    public void A_lost_claim_gets_the_grown_size_whatever_became_of_the_spec_and_the_status(string? limit, string size, string expected)
    {
        Grow();
        (Storage.Size, Storage.AutoGrow) = (size, limit is null ? null : new AutoGrowSpec { Limit = limit });
        _seen.Cluster.Status = null;
        _seen = _seen with { Claims = [.. _seen.Claims.SkipLast(1)] };
        var plan = Plan();
        Assert.Equal([expected], Created(plan));
        Assert.All(_seen.Claims, c => Assert.Equal(expected, c.Spec.Resources.Requests["storage"].ToString()));
        Assert.Equal(limit is not null, plan.Status!.Conditions!.Any(c => c.Type == ConditionTypes.VolumesCanGrow));
    }

    [Fact]
    public void The_next_volume_of_an_in_place_restore_has_the_grown_size()
    {
        Grow();
        var status = _seen.Cluster.Status!;
        status.Restore = new() { Id = "undo", VolumeId = status.VolumeId!, Cluster = "demo", Pin = "p" };
        (status.StorageGeneration, status.VolumeId, status.Epoch, status.StorageSize) = (2, Guid.Empty.ToString(), null, null);
        Assert.Equal(All("13Gi"), string.Join(' ', Created(ClusterPlanner.Plan(_seen))));
    }

    [Fact]
    public void A_clone_and_a_test_restore_begin_with_the_grown_size()
    {
        Grow();
        var clone = Observations.Of("restore-from-snapshot-missing") with { SourceCluster = _seen.Cluster };
        clone.Cluster.Spec.Storage.AutoGrow = new AutoGrowSpec { Limit = "1Ti" };
        clone.Cluster.Status = new() { Restore = new() { VolumeId = _seen.Cluster.Status!.VolumeId!, Cluster = "source", Pin = "p" } };
        Assert.Equal(["13Gi"], Created(ClusterPlanner.Plan(clone)));

        Storage.AutoGrow!.Limit = "11Gi";
        var scratch = ScratchClusterBuilder.Build(_seen.Cluster, _seen.Options, _seen.Now).Spec.Storage;
        Assert.Equal(("13Gi", "13Gi"), (scratch.Size, scratch.AutoGrow!.Limit));

        (Storage.PageCopies, Storage.PageShards) = (3, 2);
        scratch = ScratchClusterBuilder.Build(_seen.Cluster, _seen.Options, _seen.Now).Spec.Storage;
        Assert.Equal(("26Gi", null, null), (scratch.Size, scratch.PageCopies, scratch.PageShards));
    }

    [Theory]
    [InlineData(4, 15, 0, null)]
    [InlineData(60, 15, 0, 1.0)]
    [InlineData(60, 0, 1_000_000, 0.0)]
    public void A_steady_load_is_a_trend_and_one_jump_is_none(int samples, long each, long jump, double? expected)
    {
        var rate = new FillRate();
        for (int i = 0; i < samples; i++)
        {
            long used = (i * each) + (i > 50 ? jump : 0);
            rate.Note(new DiskReport(Gi, Gi - used, "ample", ""), DateTimeOffset.UnixEpoch.AddSeconds(15 * i));
        }

        Assert.Equal(expected, rate.BytesPerSecond);
    }

    [Theory]
    [InlineData(1, "ebs.csi.aws.com")]
    [InlineData(4, "ebs.csi.eks.amazonaws.com")]
    public void A_load_of_three_days_leaves_one_of_the_four_daily_changes_of_EBS(int gibPerHour, string provisioner)
    {
        (_seen.StorageClasses[0].Provisioner, Storage.AutoGrow!.Limit) = (provisioner, "16Ti");
        List<DateTime> changes = [];
        for (long used = 5 * Gi, halfHour = 0; halfHour < 144; halfHour++, used += gibPerHour * Gi / 2)
        {
            var (before, total) = (Sizes, Claim(0).Status.Capacity["storage"].ToInt64());
            Assert.InRange(total, used, 6 * used);
            Report(0, new DiskReport(total, total - used, "ample", ""), gibPerHour * Gi / 3600.0);
            Plan();
            Provide(0, 1, 2, 3, 4, 5);
            changes.AddRange(Sizes == before ? [] : [_seen.Now]);
            Assert.InRange(changes.Count(at => _seen.Now - at <= TimeSpan.FromDays(1)), 0, 3);
            _seen = _seen with { Now = _seen.Now.AddMinutes(30) };
        }
    }

    [Fact]
    public void The_last_change_of_EBS_waits_for_low_space_and_a_fifth_for_the_next_day()
    {
        (_seen.StorageClasses[0].Provisioner, Storage.AutoGrow!.Limit, Storage.Size) = ("ebs.csi.aws.com", "1Ti", "40Gi");
        Plan();
        Provide(0, 1, 2, 3, 4, 5);
        foreach (string size in (string[])["60Gi", "120Gi", "120Gi"])
        {
            Grow();
            Assert.Equal(All(size), Sizes);
        }

        Report(0, new DiskReport(120 * Gi, Gi, "low", ""));
        Plan();
        Provide(0, 1, 2, 3, 4, 5);
        Report(0, new DiskReport(240 * Gi, Gi, "low", ""));
        var plan = Plan();
        Assert.Equal((All("240Gi"), "VolumeResizesUsedUp", "Degraded: size"), (Sizes, Condition(plan).Reason, plan.Status!.Phase));

        _seen = _seen with { Now = _seen.Now.AddHours(25) };
        Assert.Equal(("True", All("300Gi")), (Condition(Plan()).Status, Sizes));
    }

    private static string All(string size) => string.Join(' ', Enumerable.Repeat(size, 6));

    private static V1Condition Condition(ClusterPlan plan) => plan.Status!.Conditions!.Single(c => c.Type == ConditionTypes.VolumesCanGrow);

    private static List<string> Created(ClusterPlan plan) =>
    [
        .. plan.Steps.OfType<PlanStep.Create>().Select(s => s.Object).OfType<V1PersistentVolumeClaim>()
            .Select(c => c.Spec.Resources.Requests["storage"].ToString()),
    ];

    private V1PersistentVolumeClaim Claim(int copy) => _seen.Claims[copy];

    private void Grow()
    {
        Fill(0);
        Plan();
        Provide(0, 1, 2, 3, 4, 5);
        Plan();
    }

    private ClusterPlan Plan()
    {
        var plan = ClusterPlanner.Plan(_seen);
        foreach (var applied in plan.Steps.OfType<PlanStep.Apply>().Select(s => s.Object).OfType<V1PersistentVolumeClaim>())
        {
            var claim = _seen.Claims.Single(c => c.Name() == applied.Name());
            (claim.Spec.Resources, claim.Metadata.Annotations) = (applied.Spec.Resources, applied.Metadata.Annotations);
        }

        _seen.Cluster.Status = plan.Status;
        return plan;
    }

    /// <summary>These volumes get what their claims request, and are half empty.</summary>
    private void Provide(params int[] copies)
    {
        foreach (int copy in copies)
        {
            Claim(copy).Status.Capacity = Claim(copy).Spec.Resources.Requests.ToDictionary();
            long bytes = Claim(copy).Status.Capacity["storage"].ToInt64();
            Report(copy, new DiskReport(bytes, bytes / 2, "ample", ""));
        }
    }

    private void Fill(int copy) => Report(copy, _seen.Reports[Claim(copy).Name()].Storage!.Disk! with { Free = Gi });

    private void Report(int copy, DiskReport disk, double? rate = null, HistoryReport? history = null)
    {
        var reports = _seen.Reports.ToDictionary();
        var report = reports[Claim(copy).Name()];
        reports[Claim(copy).Name()] = report with { Storage = report.Storage! with { Disk = disk, History = history }, FillRate = rate };
        _seen = _seen with { Reports = reports };
    }
}
