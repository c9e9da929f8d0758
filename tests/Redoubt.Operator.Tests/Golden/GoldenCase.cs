using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Tests.Golden;

/// <summary>
/// The input of a golden test. Pods are described in a few words and built by the builders, so that an input says what is
/// special about it and nothing else.
/// </summary>
internal sealed class GoldenCase
{
    public static readonly DateTime Now = new(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc);
    public const string Uid = "11111111-2222-3333-4444-555555555555";

    [JsonPropertyName("cluster")] public required JsonObject Cluster { get; init; }

    /// <summary>Whether objects are shown in full in the expected output.</summary>
    [JsonPropertyName("showObjects")] public bool ShowObjects { get; init; }

    /// <summary>Whether the expected output says where writers are led, and which nodes new pods avoid.</summary>
    [JsonPropertyName("showRouting")] public bool ShowRouting { get; init; }
    [JsonPropertyName("nodes")] public List<NodeCase> Nodes { get; init; } = [new("w1", "a"), new("w2", "b"), new("w3", "c")];
    [JsonPropertyName("storageClasses")] public List<StorageClassCase> StorageClasses { get; init; } = [new("standard") { Default = true, Expands = true }];
    [JsonPropertyName("storage")] public List<StorageCase> Storage { get; init; } = [];
    [JsonPropertyName("holders")] public int[][] Holders { get; init; } = [[0, 1, 2, 3, 4, 5], [0, 1, 2, 3, 4, 5]];
    [JsonPropertyName("finder")] public FinderCase? Finder { get; init; }
    [JsonPropertyName("compute")] public List<ComputeCase> Compute { get; init; } = [];
    [JsonPropertyName("pointInTime")] public List<PointInTimeCase> PointInTime { get; init; } = [];

    /// <summary>What the server refused, by subject.</summary>
    [JsonPropertyName("refused")] public Dictionary<string, string> Refused { get; init; } = [];
    [JsonPropertyName("slowNodes")] public List<string> SlowNodes { get; init; } = [];
    [JsonPropertyName("secrets")] public bool Secrets { get; init; } = true;

    public static GoldenCase Read(string path) =>
        YamlText.ReadAll(File.ReadAllText(path)).Single().Deserialize<GoldenCase>(new JsonSerializerOptions { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow })!;

    public ClusterSnapshot Snapshot()
    {
        var options = new OperatorOptions
        {
            StorageImage = "redoubt:1",
            ComputeImages = new Dictionary<int, string> { [17] = "redoubt-compute:1-pg17", [18] = "redoubt-compute:1-pg18" },
        };
        var cluster = KubernetesJson.Deserialize<DatabaseCluster>(Cluster);
        cluster.Metadata.NamespaceProperty ??= "default";
        cluster.Metadata.Uid ??= Uid;
        cluster.Metadata.Generation ??= 1;
        if (cluster.Metadata.Finalizers?.Contains(Names.Finalizer) == true)
        {
            cluster.Metadata.Annotations ??= new Dictionary<string, string>();
            cluster.Metadata.Annotations.TryAdd(Names.OperatorAnnotation, new OperatorClaim(options.Name, Now).ToString());
        }

        var copies = cluster.Spec.Storage.Copies;
        var zones = Zones.Assign(copies, new Dictionary<int, string?>(), Zones.Known(cluster.Spec, Nodes.Select(n => n.Build())));
        var volume = cluster.Status?.VolumeId ?? Uid;
        var reports = new Dictionary<string, PodReport>();
        var pods = new List<V1Pod>();
        var claims = new List<V1PersistentVolumeClaim>();
        foreach (var description in Storage.SelectMany(s => s.Expand(copies)))
        {
            var claim = ClaimBuilder.Build(cluster, description.Index, zones[description.Index], volume, description.Size ?? cluster.Spec.Storage.Size);
            claim.Spec.StorageClassName ??= description.ClassName;
            claim.Status = new V1PersistentVolumeClaimStatus { Phase = description.Volume };
            claim.Metadata.Uid = "pvc-" + description.Index;
            claim.Metadata.DeletionTimestamp = description.VolumeTerminating ? Now : null;
            if (description.Shape is not null)
            {
                claim.Metadata.Labels[Names.ShapeLabel] = description.Shape;
            }

            if (description.VolumeNode is { } home)
            {
                claim.Metadata.Annotations["volume.kubernetes.io/selected-node"] = home;
            }

            if (description.Volume != "none")
            {
                claims.Add(claim);
            }

            if (description.Pod == "none")
            {
                continue;
            }

            var pod = StoragePodBuilder.Build(cluster, options.RunAsUser, description.Index, zones[description.Index], volume, description.Image ?? cluster.Spec.Images.Storage ?? options.StorageImage);
            description.Describe(pod, "127.0.9." + (10 + description.Index), Nodes[description.Index % Nodes.Count].Name);
            pods.Add(pod);
            if (description.State == ProcessStates.Restoring)
            {
                reports[pod.Metadata.Name] = new PodReport(new StorageReport { State = description.State, Seeding = new SeedingReport(25, 1 << 22, 1 << 24) }, null, null);
            }
            else if (description.State is not null)
            {
                reports[pod.Metadata.Name] = new PodReport(
                    new StorageReport
                    {
                        State = "ready",
                        Holdings = [],
                        Segments = [.. Enumerable.Range(0, cluster.Spec.Storage.Groups).Select(g => new SegmentReport
                        {
                            Group = g, Epoch = 1, Scl = "0/2000000", AppliedLsn = "0/1F00000", Vdl = "0/2000000", State = description.State, Quarantined = description.Quarantined,
                            Membership = description.Membership, Writer = description.Writer, WriterSilentMs = description.WriterSilentMs,
                            Rollback = description.Rollback, Message = description.Message, Shards = description.Shards(Holders),
                            Archive = cluster.Spec.ObjectStore is null ? null
                                : description.Archive is { } archive ? archive.Report(Now)
                                : description.ArchiveProblem is { } problem ? new ArchiveReport { At = "0/1E00000", LastCommit = Now.AddMinutes(-1), IsWriter = true, LagMs = 60_000, Problem = problem, Base = "0/1000000", EstimatedRestoreSeconds = 7, Window = new() { To = "0/1E00000", ToTime = Now.AddMinutes(-1), IsOpen = true } }
                                : new ArchiveReport { At = "0/0" },
                        })],
                    },
                    null,
                    description.SilentSeconds is { } silent ? Now.AddSeconds(-silent) : null,
                    AckMs: description.AckMs)
                { BackSince = description.BackSeconds is { } back ? Now.AddSeconds(-back) : null };
            }
            else if (description.SilentSeconds is { } never)
            {
                reports[pod.Metadata.Name] = new PodReport(null, null, Now.AddSeconds(-never));
            }
        }

        if (Finder is not null)
        {
            var pod = ObjectStoreParts.Finder(cluster, cluster.Spec.RestoreTo?.In(cluster.Spec.ObjectStore!, volume) ?? cluster.Spec.Bootstrap.Restore!, options.RunAsUser, options.StorageImage,
                cluster.Spec.RestoreTo is null ? null : "on");
            Finder.Describe(pod, "127.0.9.8", "w1");
            pods.Add(pod);
        }

        foreach (var description in Compute)
        {
            var files = PostgresConfigBuilder.Build(cluster, isLogical: description.Import is not null);
            var config = description.OldConfig ? "old" : PostgresConfigBuilder.HashOf(files);
            var pod = ComputePodBuilder.Build(
                cluster, options.RunAsUser, description.Generation, volume,
                description.Image is { } image ? new ComputeImages(image, description.AgentImage) : ComputeImages.Wanted(cluster.Spec, options), description.Replica);
            pod.Metadata.Annotations[Names.ConfigHashAnnotation] = config;
            pod.Metadata.Annotations[Names.StartConfigAnnotation] = description.PendingRestart is null ? config : "old";
            pod.Metadata.Annotations[Names.AttemptAnnotation] = description.Attempt.ToString(System.Globalization.CultureInfo.InvariantCulture);
            pod.Metadata.Annotations[Names.SilenceAnnotation] = description.Silences.ToString(System.Globalization.CultureInfo.InvariantCulture);
            if (description.Turn is { } turn)
            {
                pod.Metadata.Annotations[Names.TurnAnnotation] = turn.ToString(System.Globalization.CultureInfo.InvariantCulture);
            }

            if (description.PromotedSeconds is { } promoted)
            {
                pod.Metadata.Annotations[Names.PromotedAnnotation] = Now.AddSeconds(-promoted).ToString("O");
            }

            if (description.LeaseMs is { } lease)
            {
                pod.Spec.Containers[0].Env.Add(PodParts.Env("REDOUBT_LEASE_MS", lease));
            }

            if (Secrets)
            {
                pod.Metadata.Annotations[Names.SecretsHashAnnotation] = PodParts.Hash("kept\0kept");
            }

            if (description.Import is not null)
            {
                pod.Spec.Volumes.Add(PodParts.SecretFiles("redoubt-import", cluster.Status!.Import!.SecretName!, "uri"));
            }

            description.Describe(pod, "127.0.9.9", "w1");
            pods.Add(pod);
            if (description.State is not null)
            {
                reports[pod.Metadata.Name] = new PodReport(
                    null,
                    new ComputeReport
                    {
                        Role = description.Replica || !description.Promoted ? "replica" : "primary",
                        Promotion = description.Promotion,
                        OrderNonce = description.TakesOrders ? "nonce" : null,
                        ReplayLsn = description.ReplayLsn,
                        LagMs = description.LagMs,
                        Slots = description.Replica ? null : [],
                        Follow = description.Superseded is { } warning ? new FollowReport(null, 0, warning) { Superseded = warning } : null,
                        LagBytes = description.ReplayLsn is null ? null : 0x2000000 - (long)Redoubt.Wal.Lsn.Parse(description.ReplayLsn).Value,
                        State = description.State,
                        Epoch = description.Epoch,
                        Vdl = "0/2000000",
                        Message = description.Message,
                        PendingRestart = description.PendingRestart,
                        HeldSubscriptions = description.Held?.Select(name => new HeldSubscription("app", name)).ToList(),
                        CollationMismatches = description.Reindex?.ConvertAll(index => new CollationMismatch(
                            "app", [new("default", "153.14", "153.120")], 1, [index],
                            [$"REINDEX INDEX {index};", "ALTER DATABASE app REFRESH COLLATION VERSION;"])),
                        ParameterWarnings = description.Warnings,
                        DisabledFeatures = description.Disabled,
                        ChangedBySql = description.ChangedBySql,
                        ParametersRejected = description.Rejected?.Select(r => new RejectedParameter { Name = r.Key, Value = "x", Reason = r.Value }).ToList(),
                        Import = description.Import.Deserialize(Control.Imports.ImportJson.Default.ImportReport),
                        LastWords = description.LastWords,
                        Segments = [.. Enumerable.Range(0, copies).Select(i => new StreamReport
                        {
                            Name = $"storage-{i}", Connected = true, Scl = description.Lagging?.Contains(i) == true ? "0/1000000" : "0/2000000",
                        })],
                    },
                    description.SilentSeconds is { } silent ? Now.AddSeconds(-silent) : null,
                    EarlierVdl: "0/1FFFF00");
            }
            else if (description.SilentSeconds is { } never)
            {
                reports[pod.Metadata.Name] = new PodReport(null, null, Now.AddSeconds(-never));
            }
        }

        var seen = new ClusterSnapshot
        {
            Cluster = cluster,
            Options = options,
            Now = Now,
            NewPassword = () => "generated",
            NewAuthority = name => new IssuedCertificate($"authority {name}", "key"),
            NewServerCertificate = (authority, hosts) => new IssuedCertificate($"{string.Join(' ', hosts)}, by {authority.Certificate}", "key"),
            NewCertificate = (authority, role, volumeId, gateways) =>
                new IssuedCertificate($"{role} of {volumeId}{(gateways is null ? "" : $" behind {gateways}")}, by {authority.Certificate}", "key"),
            NewBranchCertificate = (_, branch, root) => new IssuedCertificate($"branch {branch} of {root}", "key"),
            Pods = pods,
            Claims = claims,
            Snapshots = [],
            Secrets = Secrets
                ? [SecretBuilder.Superuser(cluster, "kept", "kept"), SecretBuilder.App(cluster, "kept", "kept"), .. Certificates(cluster, volume)]
                : [],
            Nodes = [.. Nodes.Select(n => n.Build())],
            StorageClasses = [.. StorageClasses.Select(s => s.Build())],
            Reports = reports,
            SlowStorage = SlowNodes.ToDictionary(n => n, _ => 1),
            Refusals = [.. Refused.Select(r => new Refusal(SubjectOf(r.Key), 1, new KubeApiException(System.Net.HttpStatusCode.Forbidden, "Forbidden", r.Value)))],
        };
        return PointInTime.Aggregate(seen, (all, replica) => replica.AddTo(all));
    }

    /// <summary>A key of <c>refused</c>: <c>promotion</c>, <c>Pod ROLE</c> or <c>deletion of Pod NAME</c>.</summary>
    private static StepSubject SubjectOf(string key) => key.Split(' ') switch
    {
        ["promotion"] => StepSubject.Promotion,
        ["Pod", var role] => StepSubject.PodsOf(role),
        ["deletion", "of", "Pod", var name] => StepSubject.DeletionOf(ResourceType.Pods, name),
        _ => throw new FormatException($"Unknown refused step: {key}"),
    };

    /// <summary>An authority and certificates that are good for longer than a plan looks ahead.</summary>
    private static V1Secret[] Certificates(DatabaseCluster cluster, string volume)
    {
        const string renewAt = "2026-02-03T04:05:06Z";
        var authority = new IssuedCertificate("kept", "kept");
        return
        [
            SecretBuilder.Authority(cluster, authority, renewAt),
            SecretBuilder.Tls(cluster, SecretBuilder.TlsKeys.ToDictionary(k => k, _ => "kept"), SecretBuilder.SignerOf(cluster, authority, volume), renewAt, null),
        ];
    }
}
