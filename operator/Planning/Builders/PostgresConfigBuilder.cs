using System.Globalization;
using k8s.Models;
using Redoubt.Control.Gateway;
using Redoubt.Control.Imports;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>The ConfigMap with PostgreSQL's parameters, client authentication and the size of its cache.</summary>
public static class PostgresConfigBuilder
{
    public const string ParametersKey = "parameters.conf";
    public const string HbaKey = "pg_hba.conf";

    /// <summary>Roles, databases and extensions that there shall be; absent when the spec declares none.</summary>
    public const string DeclaredKey = "declared.json";

    /// <summary>What a compute may take of its disk, MiB. No pod is replaced for it.</summary>
    public const string CacheSizeKey = "cache-size";

    /// <summary>Where the gateways are, and when to sleep; absent when the cluster has none.</summary>
    public const string GatewayKey = "gateway.json";

    /// <summary>PostgreSQL keeps at least 80 MiB of log files beside the pages that it uses.</summary>
    public const long LeastCacheMb = 256;

    /// <summary>Stands for the parameters that cannot be written. It is no valid line, so the agent refuses the whole file.</summary>
    internal const string RefusedLine = "refused_by_the_operator";

    // The unix socket is inside the pod, where only the agent is.
    private const string OwnFirst = """
        local all         all               trust
        local replication all               trust

        """;

    /// <summary>Who is in no line of the spec shows a password.</summary>
    private const string OwnLast = """
        host  all         all  0.0.0.0/0    scram-sha-256
        host  all         all  ::/0         scram-sha-256

        """;

    /// <param name="cluster">The cluster.</param>
    /// <param name="isLogical">Whether a change stream needs <c>wal_level = logical</c>.</param>
    /// <param name="imports">Whether an import or export needs that, and room for its databases.</param>
    public static V1ConfigMap Build(DatabaseCluster cluster, bool isLogical = false, bool imports = false)
    {
        var data = new Dictionary<string, string>
        {
            [ParametersKey] = Parameters(cluster.Spec, isLogical || imports, imports),
            [CacheSizeKey] = Math.Max(LeastCacheMb, CacheMb(cluster.Spec)).ToString(CultureInfo.InvariantCulture),
            [HbaKey] = OwnFirst + string.Concat((cluster.Spec.Postgres.PgHba ?? []).Select(l => l + "\n")) + OwnLast,
        };
        if (DeclaredObjects.Of(cluster.Spec) is { } declared)
        {
            data[DeclaredKey] = declared.ToJson();
        }

        if (cluster.Spec.GatewayInForce() is not null)
        {
            data[GatewayKey] = GatewaySettingsOf(cluster).ToJson();
        }

        return new V1ConfigMap { Metadata = Owners.Owned(cluster, Names.PostgresConfig(cluster.Metadata.Name), Names.Compute), Data = data };
    }

    /// <summary>What the computes read under <see cref="GatewayKey"/>.</summary>
    public static GatewaySettings GatewaySettingsOf(DatabaseCluster cluster) =>
        GatewaySettings.Of(cluster.Spec, [$"{Names.LinkHost(cluster)}:{Ports.GatewayLink}"]) with
        {
            ClientAddress = $"{Names.ClientHost(cluster)}:{Ports.Postgres}",
            Volume = cluster.Status?.GatewayVolume?.VolumeId,
        };

    /// <summary>What the spec gives a compute's disk, MiB.</summary>
    public static long CacheMb(DatabaseClusterSpec spec) => (long)(new ResourceQuantity(spec.Compute.CacheSize).ToDecimal() / (1024 * 1024));

    /// <summary>A hash of all that is in it.</summary>
    public static string HashOf(V1ConfigMap config) => PodParts.Hash(string.Join('\0', config.Data.OrderBy(d => d.Key, StringComparer.Ordinal).Select(d => d.Key + '\0' + d.Value)));

    /// <summary>The parameters that are refused without asking PostgreSQL.</summary>
    internal static IReadOnlyList<RejectedParameter> Refused(PostgresSpec spec) =>
        [.. ParameterText.Of(spec).Rejected.UnionBy(SynchronousStandbys.Unadmitted(spec), p => p.Name)];

    private static string Parameters(DatabaseClusterSpec spec, bool isLogical, bool imports)
    {
        var parameters = new SortedDictionary<string, string>(StringComparer.Ordinal) { ["password_encryption"] = "scram-sha-256" };
        if (spec.Compute.Resources?.Limits is { } limits && limits.TryGetValue("memory", out var memory))
        {
            var mebibytes = (long)(memory.ToDecimal() / (1024 * 1024));
            parameters["shared_buffers"] = Math.Max(16, mebibytes / 4).ToString(CultureInfo.InvariantCulture) + "MB";
            parameters["effective_cache_size"] = Math.Max(16, mebibytes * 3 / 4).ToString(CultureInfo.InvariantCulture) + "MB";
        }

        foreach (var (name, value) in ParameterText.Of(spec.Postgres).Good)
        {
            parameters[name] = value;
        }

        if (SynchronousStandbys.Unadmitted(spec.Postgres).Count > 0)
        {
            parameters.Remove(SynchronousStandbys.Parameter);
        }

        if (isLogical)
        {
            parameters["wal_level"] = "logical";
        }

        if (imports)
        {
            ImportParameters.Raise(parameters, spec.Postgres.Version);
        }

        return ParametersFile.Write(parameters) + (Refused(spec.Postgres).Count > 0 ? RefusedLine + "\n" : "");
    }
}
