using System.Net;
using System.Text.RegularExpressions;
using Redoubt.Control.Values;
using Redoubt.Processes;

namespace Redoubt.Operator;

/// <summary>How the operator itself is configured, from environment variables.</summary>
public sealed record OperatorOptions
{
    /// <summary><c>REDOUBT_STORAGE_IMAGE</c>: image of storage pods where a cluster names none.</summary>
    public required string StorageImage { get; init; }

    /// <summary><c>REDOUBT_COMPUTE_IMAGE_PG17</c> and <c>…_PG18</c>: images of compute pods where a cluster names none.</summary>
    public required IReadOnlyDictionary<int, string> ComputeImages { get; init; }

    /// <summary><c>POD_NAMESPACE</c>: namespace of the operator, which holds its Lease and may reach the pods' status.</summary>
    public string Namespace { get; init; } = "redoubt-system";

    /// <summary><c>REDOUBT_WATCH_NAMESPACE</c>: the only namespace whose clusters are looked after; all when null.</summary>
    public string? WatchNamespace { get; init; }

    /// <summary><c>REDOUBT_EXCLUDE_NAMESPACES</c>: namespaces, separated by commas, whose clusters are left alone.</summary>
    public IReadOnlySet<string> ExcludeNamespaces { get; init; } = new HashSet<string>();

    /// <summary><c>REDOUBT_CLUSTER_SELECTOR</c>: labels of the clusters that are looked after, for example <c>shard=a</c>; all when null.</summary>
    public string? ClusterSelector { get; init; }

    /// <summary><c>REDOUBT_LEASE_NAME</c>: name of the Lease that the replicas of this operator share, and with the namespace the name of the operator.</summary>
    public string LeaseName { get; init; } = "redoubt-operator";

    /// <summary>Namespace and name of this operator, the same for all its replicas.</summary>
    public string Name => $"{Namespace}/{LeaseName}";

    /// <summary><c>REDOUBT_RUN_AS_USER</c>: user and group id of the clusters' pods; null (<c>none</c>) leaves the choice to the Kubernetes cluster.</summary>
    public long? RunAsUser { get; init; } = 10001;

    /// <summary><c>REDOUBT_MAX_CONCURRENT_ROLLOUTS</c>: how many clusters and pools an operator upgrade rolls at once; 0: all.</summary>
    public int MaxConcurrentRollouts { get; init; } = 1;

    /// <summary><c>POD_NAME</c>: who this process is in the leader election.</summary>
    public string Identity { get; init; } = Environment.MachineName;

    /// <summary><c>REDOUBT_LEADER_ELECTION</c>: whether to lead only while holding the Lease.</summary>
    public bool LeaderElection { get; init; } = true;

    /// <summary><c>REDOUBT_HTTP_LISTEN</c>: <c>host:port</c> of <c>/healthz</c>, <c>/readyz</c> and <c>/metrics</c>.</summary>
    public IPEndPoint HttpListen { get; init; } = new(IPAddress.Any, 8080);

    /// <summary><c>OTEL_EXPORTER_OTLP_ENDPOINT</c> and <c>…_PROTOCOL</c>: where the operator and the pods that it creates send traces; null: nowhere.</summary>
    public string? OtlpEndpoint { get; init; }
    public string? OtlpProtocol { get; init; }

    /// <summary>The DNS domain of Kubernetes, from the search list that the kubelet gives the operator's pod.</summary>
    public string ClusterDomain { get; init; } = DomainIn("");

    /// <summary>The domain in the text of a <c>resolv.conf</c>; outside a pod, the usual one.</summary>
    public static string DomainIn(string resolver) =>
        Regex.Match(resolver, @"^search\s+[^.\s]+\.svc\.(\S+)", RegexOptions.Multiline) is { Success: true } found ? found.Groups[1].Value : "cluster.local";

    /// <summary>Reads and checks the environment.</summary>
    /// <exception cref="ConfigurationException">A value is missing or wrong; the message says which and what to write.</exception>
    public static OperatorOptions Read(Settings settings)
    {
        var leaderElection = settings.Optional("REDOUBT_LEADER_ELECTION") ?? "true";
        if (!bool.TryParse(leaderElection, out var elect))
        {
            throw new ConfigurationException($"REDOUBT_LEADER_ELECTION is '{leaderElection}'; write true or false.");
        }

        var user = settings.Optional("REDOUBT_RUN_AS_USER") ?? "10001";
        if (user != "none" && !(long.TryParse(user, out var id) && id > 0))
        {
            throw new ConfigurationException($"REDOUBT_RUN_AS_USER is '{user}'; write the number of a user other than root, or none.");
        }

        return new OperatorOptions
        {
            StorageImage = Required("REDOUBT_STORAGE_IMAGE", $"redoubt:{ProductVersion.Current}"),
            ComputeImages = new Dictionary<int, string>
            {
                [17] = Required("REDOUBT_COMPUTE_IMAGE_PG17", $"redoubt-compute:{ProductVersion.Current}-pg17"),
                [18] = Required("REDOUBT_COMPUTE_IMAGE_PG18", $"redoubt-compute:{ProductVersion.Current}-pg18"),
                [19] = settings.Optional("REDOUBT_COMPUTE_IMAGE_PG19") ?? $"redoubt-compute:{ProductVersion.Current}-pg19",
            },
            Namespace = settings.Optional("POD_NAMESPACE") ?? "redoubt-system",
            WatchNamespace = settings.Optional("REDOUBT_WATCH_NAMESPACE"),
            ExcludeNamespaces = (settings.Optional("REDOUBT_EXCLUDE_NAMESPACES") ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).ToHashSet(),
            ClusterSelector = settings.Optional("REDOUBT_CLUSTER_SELECTOR"),
            LeaseName = settings.Optional("REDOUBT_LEASE_NAME") ?? "redoubt-operator",
            RunAsUser = user == "none" ? null : long.Parse(user, System.Globalization.CultureInfo.InvariantCulture),
            Identity = settings.Optional("POD_NAME") ?? $"{Environment.MachineName}-{Environment.ProcessId}",
            LeaderElection = elect,
            MaxConcurrentRollouts = settings.Number("REDOUBT_MAX_CONCURRENT_ROLLOUTS", 0, 10_000, fallback: 1),
            ClusterDomain = DomainIn(File.Exists("/etc/resolv.conf") ? File.ReadAllText("/etc/resolv.conf") : ""),
            OtlpEndpoint = settings.Optional("OTEL_EXPORTER_OTLP_ENDPOINT"),
            OtlpProtocol = settings.Optional("OTEL_EXPORTER_OTLP_PROTOCOL"),
            HttpListen = settings.EndPoint("REDOUBT_HTTP_LISTEN", "0.0.0.0:8080"),
        };

        string Required(string name, string example) =>
            settings.Optional(name) ?? throw new ConfigurationException($"{name} is not set; write an image, for example {example}.");
    }
}
