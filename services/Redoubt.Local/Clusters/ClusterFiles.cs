using System.Security.Cryptography;
using System.Text;
using Redoubt.Control.Postgres;

namespace Redoubt.Local.Clusters;

/// <summary>The files that the processes of a local cluster read: what a ConfigMap and Secrets are on Kubernetes.</summary>
internal static class ClusterFiles
{
    /// <summary>After the cluster's own rules: connections from this machine need no password.</summary>
    private const string LocalTrust =
        "local all,replication all trust\nhost all,replication all 127.0.0.1/32 trust\nhost all,replication all ::1/128 trust\n";

    /// <summary>Writes all of them, before the processes start.</summary>
    public static void Write(ClusterSpec spec, ClusterPaths paths)
    {
        Directory.CreateDirectory(paths.Logs);
        Directory.CreateDirectory(paths.For(spec).VolumeFiles);
        new SecretFolder(paths).Complete(spec);
        if (!spec.WithoutTls)
        {
            ClusterCertificates.Ensure(paths, spec, DateTimeOffset.UtcNow, isDown: true);
        }

        _ = WriteConfiguration(spec, paths);
    }

    /// <summary>Writes the files that agents follow while they run, each whole or not at all.</summary>
    /// <returns>The SHA-256 of the parameters file, by which an agent's status says that it has judged parameters and rules.</returns>
    public static string WriteConfiguration(ClusterSpec spec, ClusterPaths paths, bool isLogical = false)
    {
        Replace(paths.Declared, spec.Declared ?? "{}");
        Replace(paths.CacheSize, $"{spec.CacheSizeMb}");
        Replace(paths.Hba, spec.Hba + LocalTrust);
        string parameters = ParametersFile.Write(ParametersOf(spec, paths, isLogical))
            + (spec.Hba is null ? "" : $"# with pg_hba.conf {Hash(spec.Hba)}\n");
        Replace(paths.Parameters, parameters);
        return Hash(parameters);
    }

    /// <summary>The user's parameters, with the level that the cluster's streams, import or export need.</summary>
    public static IReadOnlyDictionary<string, string> ParametersOf(ClusterSpec spec, ClusterPaths paths, bool isLogical = false) =>
        !isLogical && new StreamFolder(paths).Names().Count == 0 && !new ImportFolder(paths).NeedsLogical ? spec.Parameters
        : new Dictionary<string, string>(spec.Parameters.Where(given => !given.Key.Equals("wal_level", StringComparison.OrdinalIgnoreCase)))
        {
            ["wal_level"] = "logical",
        };

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    /// <summary>Writes a file whole or not at all.</summary>
    public static void Replace(string path, string text)
    {
        string temporary = path + ".new";
        File.WriteAllText(temporary, text);
        File.Move(temporary, path, overwrite: true);
    }
}
