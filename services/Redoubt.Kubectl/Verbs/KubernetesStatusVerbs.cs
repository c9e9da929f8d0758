using System.Globalization;
using System.Net;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary>Shows the clusters of a namespace, or one with all its parts.</summary>
internal sealed class KubernetesStatusVerbs : StatusVerbs<KubernetesCall>
{
    private const int EventCount = 10;
    private const int BranchCount = 20;

    /// <summary>The conditions that are present only when a person must know of them.</summary>
    private static readonly string[] Warnings =
    [
        ConditionTypes.StorageRolledBack, ConditionTypes.Orphans, ConditionTypes.FeaturesDisabled, ConditionTypes.ChangedBySql,
        ConditionTypes.CustomMetricsFailing,
        ConditionTypes.CollationMismatch,
    ];

    public KubernetesStatusVerbs()
        : base(SharedOptions.Output())
    {
        Find("status").Explain(
            "It shows the primary, replicas, storage copies, gateways, pools, branches, streams, archive, history window and events.\n"
            + "Without NAME it is the same as list.");
        Find("list").Explain("It shows one namespace, with the columns of kubectl get dbc.");
    }

    protected override async Task<Report> ListAsync(KubernetesCall call)
    {
        // The clusters are requested even when kubectl prints the table, so that errors read the same as in every other verb.
        var all = await (await call.ApiAsync()).ListAsync(DatabaseCluster.Plural);
        var clusters = await call.OfClusterAsync(all, cluster => (string)cluster!["metadata"]!["name"]!);
        if (call.IsJson)
        {
            return new Report(clusters);
        }

        var table = await call.Kubectl.CaptureAsync(call.ClusterName is { } name ? ["get", "dbc", name] : ["get", "dbc"], call.Deadline);
        if (table.ExitCode != 0)
        {
            throw new CliException(table.Errors.TrimEnd());
        }

        Console.Error.Write(table.Errors);
        return new Report(clusters, table.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    protected override async Task ShowAsync(KubernetesCall call)
    {
        if (call.ClusterName is null)
        {
            call.Print(await ListAsync(call));
            return;
        }

        var cluster = await call.ClusterAsync();
        if (call.IsJson)
        {
            call.Print(new Report(cluster));
            return;
        }

        var api = await call.ApiAsync();
        string name = cluster.Name();
        var status = cluster.Status ?? new DatabaseClusterStatus();
        Console.WriteLine($"{name}: {status.Phase ?? "Unknown"}\n{status.Message ?? cluster.Progress()}");
        cluster.PrintHeld();
        foreach (var warning in Warnings.Select(type => cluster.Condition(type)).OfType<V1Condition>())
        {
            Console.WriteLine(warning.Message);
        }

        if (status.Rollout is { } rollout)
        {
            Section(rollout.Message + (rollout.Pods is { } pods ? $"\nPods to replace: {string.Join(", ", pods)}" : ""));
        }

        Section($"Connect: {Advice.Of($"psql {name}", api.Namespace)}\n"
            + $"Applications use the Service {cluster.WriteService()} and the Secret {name}-app.");
        Section(Instances(cluster, await UnlessForbiddenAsync(api.PodsAsync(name))));
        Section(Copies(status) + (status.PageLayout is { } pages ? $"\nPages: {pages.Message}" : "")
            + (status.Survives is { } loss ? $"\nSurvives: {Losses.Describe(loss)}" : ""));
        if (status.StoragePool is not null)
        {
            Section(PoolClaims(await api.VisiblePoolClaimsAsync(name)));
        }

        if (cluster.Condition(ConditionTypes.VolumesCanGrow) is { } growth)
        {
            Section(growth.Message);
        }

        if (cluster.Condition(ConditionTypes.GatewayReady) is { } gateways)
        {
            Section(string.Join('\n', [gateways.Message, .. Sleep(status.Sleep)]));
        }

        if (status.Gateway?.Reads is { } reads)
        {
            Section(reads.Summary());
        }

        if (status.Gateway?.Pooling is { } pooling)
        {
            Section(pooling.Summary());
            foreach (string[][] rows in pooling.Tables())
            {
                Section(Table.Format(rows[0], rows[1..]));
            }
        }

        if (await api.VisibleBranchesAsync(name) is [_, ..] branches)
        {
            string more = branches.Count > BranchCount ? $"\nand {branches.Count - BranchCount} more: {Advice.Of("branch list")}" : "";
            Section(KubernetesBranchVerbs.Format(branches.Take(BranchCount)) + more);
        }

        if (await api.VisibleStreamsAsync(name) is [_, ..] streams)
        {
            Section(KubernetesStreamVerbs.Format(streams));
        }

        if (status.Import is { } import)
        {
            Section(string.Join('\n', import.Page()));
        }

        if (status.Peer is { } peer)
        {
            Section($"Peer: {peer.Describe()}");
        }

        if (status.Archive?.Time is { } archived)
        {
            Section($"Archived until {archived}"
                + (status.Archive.BaseConfirmed == false ? "; the newest base backup is not confirmed yet" : ""));
        }

        if (status.History is { } history)
        {
            Section(Window(history)
                + (status.Archive?.FromTime is { } from ? $"\nThrough the archive, branches and undo reach back to {from}" : ""));
        }

        if (UpgradeOperations.Describe(cluster).ToList() is [_, ..] upgrade)
        {
            Section(string.Join('\n', upgrade));
        }

        if (status.Restore is { Before: { } before, Groups: null, RootVolumeId: null } restore)
        {
            Section($"Restored in place to {restore.Lsn}; to undo: {Advice.Of($"restore {name} --snapshot {before}")}");
        }

        Section(Events(await UnlessForbiddenAsync(api.EventsAsync(name))));
    }

    private static void Section(string text) => Console.WriteLine($"\n{text}");

    private static string Window(HistoryStatus history) =>
        $"History window: {history.Window}"
        + ((history.FromTime ?? history.FromLsn) is { } from ? $", reaches back to {from}" : "")
        + (history is { Bytes: { } bytes, MaxBytes: { } most } ? $", {Number(bytes >> 20)} of {Number(most >> 20)} MiB" : "")
        + (history.Window == HistorySpec.Off ? "; spec.history.window keeps more" : "")
        + (history.Message is { } message ? $"; {message}" : "");

    private static string Copies(DatabaseClusterStatus status) => Table.Format(
        ["COPY", "GROUP", "ZONE", "NODE", "STATE", "LSN"],
        (status.Segments ?? []).Select(s => new[] { s.Name, Number(s.Group), s.Zone, s.Node, s.State, s.Scl }));

    private static string PoolClaims(IReadOnlyList<PoolClaim> claims) => Table.Format(
        ["CLAIM", "STORAGE POOL", "NODE", "QUOTA", "STATE"],
        claims.Select(c => new[] { c.Name(), c.Spec.Pool, c.Spec.Node, c.Spec.Size, c.Status?.Message ?? c.Status?.Phase }));

    private static string Instances(DatabaseCluster cluster, IList<V1Pod> pods)
    {
        List<string?[]> rows = [];
        if (cluster.Status?.Primary is { } primary)
        {
            string? node = pods.FirstOrDefault(p => p.Name() == primary)?.Spec.NodeName;
            rows.Add([primary, "primary", node, cluster.Condition(ConditionTypes.Ready)?.Reason, null]);
        }

        rows.AddRange((cluster.Status?.ReplicaPods ?? []).Select(r => new[] { r.Name, "replica", r.Node, r.State, Number(r.LagMs) }));
        rows.AddRange((cluster.Status?.PointInTimeReplicas ?? []).Select(
            r => new[] { r.Service, $"at {r.Point}", pods.FirstOrDefault(p => p.Name() == r.Service)?.Spec.NodeName, r.State, null }));
        return Table.Format(["POSTGRESQL", "ROLE", "NODE", "STATE", "LAG MS"], rows);
    }

    private static IEnumerable<string> Sleep(SleepStatus? sleep) => sleep switch
    {
        { Since: { } since } =>
        [
            $"Sleeping since {since.ToUniversalTime().ToString("u", CultureInfo.InvariantCulture)}"
            + (sleep.ReleasedPod is not null ? ", without a pod" : sleep.PodKeptBy is { } why ? $"; the pod is kept, because {why}" : ""),
        ],
        { KeptAwakeBy: { } reason } => [$"Kept awake: {reason}"],
        _ => [],
    };

    private static string Events(IList<Corev1Event> events) => Table.Format(
        ["LAST SEEN", "TYPE", "REASON", "MESSAGE"],
        events.OrderBy(LastSeen).TakeLast(EventCount).Select(e => new[]
        {
            LastSeen(e)?.ToUniversalTime().ToString("u", CultureInfo.InvariantCulture), e.Type, e.Reason, e.Message,
        }));

    private static DateTime? LastSeen(Corev1Event e) => e.LastTimestamp ?? e.EventTime ?? e.Metadata.CreationTimestamp;

    private static string? Number(long? value) => value?.ToString(CultureInfo.InvariantCulture);

    private static async Task<IList<T>> UnlessForbiddenAsync<T>(Task<IList<T>> request)
    {
        try
        {
            return await request;
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.Forbidden)
        {
            await Console.Error.WriteLineAsync(e.Message);
            return [];
        }
    }
}
