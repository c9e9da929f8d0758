namespace Redoubt.Gateway.Startup;

/// <summary>How a client of a shared gateway names its cluster: the parameter <c>redoubt.cluster</c>, or the server name of TLS.</summary>
internal static class ClusterOption
{
    public const string Name = "redoubt.cluster";

    /// <summary>Reads <c>[BRANCH.]NAME-gateway.NAMESPACE[.DOMAIN]</c>, or the same with <c>-branches</c>.</summary>
    /// <returns><c>NAMESPACE/NAME</c> and the branch; null unless there is exactly one way to read it.</returns>
    public static (string Cluster, string? Branch)? NamedBy(string serverName)
    {
        string[] labels = serverName.TrimEnd('.').ToLowerInvariant().Split('.');
        var readings = Enumerable.Range(0, Math.Min(2, labels.Length - 1)).Where(at => IsService(labels[at])).ToList();

        // The host of the Secrets must work whatever the namespace is called, and a branch's whatever the branch is called.
        int service = Array.LastIndexOf(labels, "svc") - 2;
        return (readings.Contains(service) ? [service] : readings) is [int only]
            ? ($"{labels[only + 1]}/{labels[only][..labels[only].LastIndexOf('-')]}", only == 0 ? null : labels[0])
            : null;

        static bool IsService(string label) =>
            label.EndsWith("-gateway", StringComparison.Ordinal) || label.EndsWith("-branches", StringComparison.Ordinal);
    }
}
