using System.Text.RegularExpressions;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Restores;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Tests.Chart;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Adoption;

/// <summary>A declared origin is carried out or refused, and each command that a refusal names is run as it is printed.</summary>
[Full]
public sealed class OriginTests : IAsyncLifetime
{
    private const string Source = "0b6f5a52-7c1e-4d0a-9a55-0123456789ab", Store = "objectStore: {url: 's3://backups/demo', region: here}";
    private const string Other = "99999999-7c1e-4d0a-9a55-0123456789ab", Parent = "objectStore: {url: 's3://backups/old', region: here}";
    private const string Restore = "restore: {" + Store + ", lsn: 0/1800000}";
    private OperatorHarness _harness = null!;
    private PluginRunner _plugin = null!;
    private EarlierArchive? _earlier = new();
    private int _version = 17;

    private DatabaseClusterStatus Status => _harness.Cluster()!.Status!;

    public async ValueTask InitializeAsync()
    {
        _harness = await OperatorHarness.StartAsync();
        _plugin = await PluginRunner.OfAsync(_harness);
        _harness.Node.Finds = pod => pod.ToJsonString().Contains(Variables.Cluster, StringComparison.Ordinal) ? _earlier?.ToJson() ?? "down"
            : new LocatedTarget(Source, new("s3://backups/demo", null, 0x1000000, 0x1800000), "0/1800000", null, _version, 1).ToJson();
    }

    public async ValueTask DisposeAsync()
    {
        _plugin.Dispose();
        await _harness.DisposeAsync();
    }

    [Theory]
    [InlineData("", Restore)]
    [InlineData("", "restore: {" + Store + ", follow: true}")]
    [InlineData("", "snapshot: {name: good}")]
    [InlineData("", "branch: {name: trial}")]
    [InlineData("", "import: {secretName: old, method: Physical}")]
    [InlineData(Restore, "restore: {" + Store + ", lsn: 0/1700000}")]
    public async Task Retained_volumes_of_another_origin_are_refused_and_kept_as_advised(string first, string second)
    {
        string volume = await RetainAsync(first);
        Apply(second);
        await TakeAdviceAsync("OriginDiffers", @"To go on with their data: (.*?')\. ");
        await _harness.ReadyAsync();
        Assert.Equal(volume, Status.VolumeId);
    }

    [Fact]
    public async Task A_refused_restore_is_carried_out_on_a_new_volume_once_the_old_one_is_deleted()
    {
        await RetainAsync("");
        Apply(Restore);
        await TakeAdviceAsync("OriginDiffers", "Or delete the volumes with their data: (.*)");
        await _harness.ReadyAsync();
        Assert.Equal(
            (_harness.Cluster()!.Metadata.Uid, Source, "0/1800000"), (Status.VolumeId, Status.Restore!.VolumeId, Status.Restore.Lsn));
    }

    [Fact]
    public async Task A_saved_object_with_its_record_does_not_vouch_for_a_restore_that_was_added()
    {
        Apply("");
        await _harness.ReadyAsync();
        await ShellAsync(
            "until kubectl get dbc demo -o yaml | grep -q 'record.*lastGood'; do :; done; kubectl get dbc demo -o json > saved");
        await DeleteAsync();
        await ShellAsync($"kubectl patch --local -f saved --type merge -p \"spec: {{deletionPolicy: Delete, bootstrap: {{{Restore}}}}}\" "
            + "-o json | kubectl create -f -");
        await RefusalAsync("OriginDiffers");
        await DeleteAsync();
        Assert.Null(Assert.Single(_harness.Registry.List(BuiltInTypes.Claims, "default")).At("metadata", "deletionTimestamp"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("--server-side")]
    public async Task A_manifest_without_a_version_gets_that_of_its_target_and_adopts_its_own_volumes(string how)
    {
        _version = 18;
        string apply = "echo \"apiVersion: redoubt.dev/v1alpha1\nkind: DatabaseCluster\nmetadata: {name: demo}\n"
            + $"spec: {{storage: {{copies: 1}}, bootstrap: {{{Restore}}}}}\" | kubectl apply {how} -f -";
        await ShellAsync(apply);
        await CopiedAsync();
        string volume = Status.VolumeId!;
        await DeleteAsync();
        await ShellAsync(apply);
        await _harness.ReadyAsync();
        await ShellAsync(apply);
        Assert.Equal((volume, 18, 18), (Status.VolumeId, Status.PostgresVersion, _harness.Cluster()!.Spec.Postgres.Version));
    }

    [Fact]
    public async Task A_version_that_the_manifest_names_is_refused_and_corrected_as_advised()
    {
        _version = 18;
        Apply(Restore, "postgres: {version: 17}");
        await TakeAdviceAsync("RestoreDiffers", "(kubectl .*)");
        await _harness.ReadyAsync();
        Assert.Equal(18, Status.PostgresVersion);
    }

    [Fact]
    public async Task The_plugin_restores_a_time_before_a_major_upgrade_with_the_version_of_that_time()
    {
        Apply("", $"postgres: {{version: 18}}, {Store}");
        await _harness.ReadyAsync();
        Assert.Contains("old is ready", await _plugin.RunAsync(0, "restore", "demo", "--to-lsn", "0/1800000", "--as", "old"));
        Assert.Equal(
            (17, "redoubt-compute:1-pg17"),
            (_harness.Cluster("old")!.Spec.Postgres.Version, _harness.Cluster("old")!.Status!.ComputeImage));
    }

    [Fact]
    public async Task A_restore_that_has_not_copied_its_pages_goes_on_under_the_same_manifest_only()
    {
        Array.ForEach(["w1", "w2", "w3"], node => _harness.Node.Cordon(node));
        Apply(Restore);
        await _harness.UntilAsync(() => _harness.Pods(Names.Restore).Count > 0, () => "the search");
        _harness.Node.Kill("demo-restore", 0, "Completed", _harness.Node.Finds([]));
        await _harness.UntilAsync(
            () => _harness.Registry.List(BuiltInTypes.Claims, "default")
                .Any(c => c.Text("metadata", "annotations", Names.RestoreAnnotation) is not null),
            () => "the claim to name its source");
        await DeleteAsync();
        Apply("");
        Assert.Contains("still lack pages", await RefusalAsync("OriginDiffers"));
        Apply(Restore);
        await _harness.UntilAsync(() => Status.Restore is not null, () => "the restore to go on");
        Assert.Equal((Source, "0/1800000", false), (Status.Restore!.VolumeId, Status.Restore.Lsn, Status.Restore.Copied));
    }

    [Theory]
    [InlineData("", @"To restore it: (.*?')\. ", Source)]
    [InlineData("import: {secretName: old}", @"To restore it: (.*?')\. ", Source)]
    [InlineData("", "To start without that data: (.*)", null)]
    public async Task A_new_cluster_waits_over_an_archive_of_its_name_until_it_is_told_how_to_go_on(
        string more, string advice, string? from)
    {
        _earlier = new([new(Source, "cluster demo")]);
        Apply(more, "objectStore: {url: 's3://backups/demo', region: here, verify: '0 3 * * 0'}");
        await RefusalAsync("EarlierDataExists");
        Assert.Empty(_harness.Registry.List(BuiltInTypes.Claims, "default"));
        await TakeAdviceAsync("EarlierDataExists", advice);
        await _harness.ReadyAsync();
        Assert.Equal(from, Status.Restore?.VolumeId);
    }

    [Fact]
    public async Task A_new_cluster_waits_for_an_archive_that_cannot_be_read()
    {
        _earlier = null;
        Apply("", Store);
        await TakeAdviceAsync("ArchiveUnchecked", "To start without that data: (.*)");
        await _harness.ReadyAsync();
        await _harness.UntilAsync(() => _harness.Pods(Names.Restore).Count == 0, () => "the pod of the search to go");
    }

    [Theory]
    [InlineData("restore: {" + Parent + "}", "")]
    [InlineData("restore: {" + Parent + ", follow: true}", "promote: Now")]
    [InlineData("restore: {" + Store + ", volumeId: " + Other + "}", "")]
    [InlineData("snapshot: {name: good}", "")]
    [InlineData("branch: {name: trial}", "")]
    public async Task A_source_is_not_carried_out_over_an_archive_with_other_data_of_its_name(string source, string more)
    {
        _earlier = new([new(Source, "cluster demo")]);
        Apply(source, $"{Store}, {more}");
        await TakeAdviceAsync("EarlierDataExists", @"To restore it: (.*?')\. ");
        await _harness.ReadyAsync();
        Assert.Equal(Source, _harness.Cluster()!.Spec.Bootstrap.Restore!.VolumeId);
    }

    [Theory]
    [InlineData("restore: {" + Parent + "}", false)]
    [InlineData("restore: {" + Parent + ", follow: true}", true)]
    [InlineData(Restore, true)]
    public async Task A_source_is_carried_out_where_it_hides_no_data_of_its_name(string source, bool hasEarlier)
    {
        _earlier = new(hasEarlier ? [new(Source, "cluster demo")] : []);
        Apply(source, Store);
        await _harness.UntilAsync(() => _harness.Cluster()!.Status?.LastGoodComputeImage is not null, () => "the cluster to serve");
        Assert.Equal(Source, Status.Restore!.VolumeId);
    }

    [Fact]
    public async Task The_user_chooses_among_the_volumes_of_clusters_that_have_shared_a_name()
    {
        _earlier = new([new(Other, "cluster demo"), new(Source, "cluster demo")]);
        Apply("", Store);
        string message = await RefusalAsync("EarlierDataExists");
        Assert.DoesNotContain(" holds volume ", message);
        await ShellAsync(Regex.Match(message, @"for VOLUME: (.*?)\. To start").Groups[1].Value.Replace("VOLUME", Source));
        await _harness.ReadyAsync();
        Assert.Equal(Source, _harness.Cluster()!.Spec.Bootstrap.Restore!.VolumeId);
    }

    [Fact]
    public async Task A_manifest_does_not_go_back_to_its_source_that_has_run_beside_the_restored_cluster()
    {
        _earlier = new([new(Other, "cluster demo"), new(Source, "cluster demo")]);
        Apply($"restore: {{{Store}, volumeId: {Source}}}", Store);
        string message = await RefusalAsync("EarlierDataExists");
        await ShellAsync(Regex.Match(message, @"for VOLUME: (.*?)\. To start").Groups[1].Value.Replace("VOLUME", Other));
        await _harness.ReadyAsync();
        Assert.Equal(Other, _harness.Cluster()!.Spec.Bootstrap.Restore!.VolumeId);
    }

    [Fact]
    public async Task No_new_database_is_created_on_retained_claims_whose_disks_are_empty()
    {
        Apply("");
        await _harness.ReadyAsync();
        await ShellAsync("kubectl wait --for=jsonpath='{.metadata.annotations.redoubt\\.dev/has-database}' pvc --all --timeout=5m");
        await DeleteAsync();
        Apply("");
        await _harness.ReadyAsync();
        Assert.Contains("REDOUBT_VOLUME_EXISTS", Assert.Single(_harness.Pods(Names.Compute)).ToJsonString());
    }

    [Theory]
    [InlineData("")]
    [InlineData(Restore)]
    public async Task Claims_that_are_being_deleted_are_not_adopted(string bootstrap)
    {
        await RetainAsync(bootstrap);
        await ShellAsync("kubectl patch pvc demo-storage-0 -p 'metadata: {finalizers: [example.com/slow]}'; "
            + "kubectl delete pvc demo-storage-0 --wait=false");
        Apply(bootstrap);
        await _harness.UntilAsync(() => _harness.Cluster()!.Status?.Phase is not null, () => "the first plan");
        await ShellAsync("kubectl patch pvc demo-storage-0 --type merge -p 'metadata: {finalizers: null}'");
        await _harness.ReadyAsync();
        Assert.Equal((_harness.Cluster()!.Metadata.Uid, bootstrap == "" ? null : Source), (Status.VolumeId, Status.Restore?.VolumeId));
    }

    [Fact]
    public async Task An_in_place_restore_does_not_pass_for_finished_on_retained_volumes()
    {
        await RetainAsync("");
        Apply("", "restoreTo: {id: undo, snapshot: good}");
        await _harness.UntilAsync(() => _harness.Cluster()!.Status?.LastGoodComputeImage is not null, () => "the cluster to serve");
        Assert.Contains("undo is not carried out", _harness.Condition(ConditionTypes.Degraded)!.Message);
        Apply("");
        await _harness.ReadyAsync();
    }

    [Fact]
    public async Task A_manifest_with_an_old_in_place_restore_adopts_the_volumes_that_it_has_made()
    {
        const string Old = "restoreTo: {id: old, snapshot: good}";
        Apply("", Old);
        await _harness.ReadyAsync();
        await DeleteAsync();
        Apply("", Old);
        await _harness.ReadyAsync();
    }

    private void Apply(string bootstrap, string more = "") =>
        _harness.Apply($"{{storage: {{copies: 1}}, bootstrap: {{{bootstrap}}}, {more}}}");

    private async Task<string> RetainAsync(string bootstrap)
    {
        Apply(bootstrap);
        await CopiedAsync();
        string volume = Status.VolumeId!;
        await DeleteAsync();
        return volume;
    }

    private async Task CopiedAsync()
    {
        await _harness.ReadyAsync();
        await _harness.UntilAsync(
            () => Status.Restore is not { Copied: false }
                && _harness.Registry.List(BuiltInTypes.Claims, "default")[0]
                    .Text("metadata", "annotations", Names.RestoreAnnotation) is null,
            () => "all pages to be copied");
    }

    private async Task DeleteAsync()
    {
        _harness.Registry.Delete(_harness.ClusterType, "default", "demo", new DeleteOptions());
        await _harness.UntilAsync(() => _harness.Cluster() is null && _harness.Pods(Names.Restore).Count == 0, () => "it is gone");
    }

    private async Task<string> RefusalAsync(string reason)
    {
        await _harness.UntilAsync(() => _harness.Condition(ConditionTypes.Ready)?.Reason == reason, () => $"{reason}: {Status.Message}");
        Assert.Empty(_harness.Pods(Names.Storage).Concat(_harness.Pods(Names.Compute)));
        Assert.Null(Status.Restore);
        return Status.Message!;
    }

    private async Task TakeAdviceAsync(string reason, string pattern)
    {
        string message = await RefusalAsync(reason);
        Assert.Matches(pattern, message);
        await ShellAsync(Regex.Match(message, pattern).Groups[1].Value);
    }

    private async Task ShellAsync(string script)
    {
        var (exitCode, output, errors) = await Tools.RunAsync(
            "env", _plugin.Folder, null, $"KUBECONFIG={_plugin.Kubeconfig}", $"HOME={_plugin.Folder}", "sh", "-ec",
            $"kubectl() {{ command '{_plugin.Kubectl}' \"$@\"; }}\n{script}");
        Assert.True(exitCode == 0, $"{script}: {output}{errors}");
    }
}
