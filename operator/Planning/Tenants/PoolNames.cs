using System.Globalization;
using k8s.Models;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Tenants;

/// <summary>Names and labels of a pool's objects.</summary>
internal static class PoolNames
{
    public const string Label = "redoubt.dev/pool", Role = "pool";

    /// <summary>The finalizer on a pool, on its key's Secret, on its nodes' volumes, and on each bound claim.</summary>
    public const string Finalizer = "redoubt.dev/pool";

    public const int MostZones = 3;

    /// <summary>The name shared by the pool's key Secret, its ServiceAccount and its policies.</summary>
    public static string Shared(string pool) => pool + "-pool";

    public static string TlsSecret(string pool) => pool + "-pool-certificates";

    public static string Node(string pool, int number) => string.Create(CultureInfo.InvariantCulture, $"{pool}-node-{number}");

    public static int NumberOf(string node) =>
        int.TryParse(node.AsSpan(node.LastIndexOf('-') + 1), CultureInfo.InvariantCulture, out int number) ? number : 0;

    /// <summary>The name of the objects that a cluster has for its copies in a pool.</summary>
    public static string Routes(string cluster) => cluster + "-pooled";

    /// <summary>The name of the shared gateways' Service for clients, and of their policies.</summary>
    public static string Gateways(string pool) => pool + "-gateways";

    public static string BranchGateways(string pool) => pool + "-gateways-branch";

    public static string GatewayLinks(string pool) => pool + "-gateways-link";

    /// <summary>The Secret with the logins of a cluster that sleeps behind shared gateways.</summary>
    public static string Logins(string cluster) => cluster + "-gateway-logins";

    public static V1LabelSelector Selector(string pool, string role) =>
        new() { MatchLabels = new Dictionary<string, string> { [Label] = pool, [Names.RoleLabel] = role } };

    public static V1LabelSelector In(string label, IEnumerable<string> values) => new()
    {
        MatchExpressions = [new() { Key = label, OperatorProperty = "In", Values = [.. values.Distinct().Order(StringComparer.Ordinal)] }],
    };

    public static V1LabelSelector Namespaces(IEnumerable<string> names) => In("kubernetes.io/metadata.name", names);

    /// <summary>The nodes or the gateways of a pool, in a NetworkPolicy.</summary>
    public static V1NetworkPolicyPeer Peer(ObjectKey pool, string role) =>
        new() { NamespaceSelector = Namespaces([pool.Namespace]), PodSelector = Selector(pool.Name, role) };
}
