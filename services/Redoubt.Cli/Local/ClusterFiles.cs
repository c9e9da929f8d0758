using System.Security.Cryptography;

namespace Redoubt.Cli.Local;

/// <summary>The files that the processes of a local cluster read: what a ConfigMap and Secrets are on Kubernetes.</summary>
internal static class ClusterFiles
{
    /// <summary>The rules of a cluster without any of its own: connections from this machine need no password.</summary>
    private const string LocalTrust =
        "local all,replication all trust\nhost all,replication all 127.0.0.1/32 trust\nhost all,replication all ::1/128 trust\n";

    /// <summary>Writes all of them, before the processes start.</summary>
    public static void Write(ClusterSpec spec, ClusterPaths paths)
    {
        Directory.CreateDirectory(paths.Logs);
        if (!spec.WithoutTls)
        {
            ClusterCertificates.Ensure(paths, spec.Volume, DateTimeOffset.UtcNow, isDown: true);
        }

        WriteParameters(paths, spec.Parameters);
        Replace(paths.Hba, LocalTrust);
        WriteDeclared(paths, spec.Declared);
        WriteCacheSize(paths, spec.CacheSizeMb);
    }

    /// <summary>Writes what there shall be; the agent follows it by itself.</summary>
    public static void WriteDeclared(ClusterPaths paths, string? declared) => Replace(paths.Declared, declared ?? "{}");

    /// <summary>Writes what each compute may take of the disk (MiB; 0: all that is free); agents follow it by themselves.</summary>
    public static void WriteCacheSize(ClusterPaths paths, int mb) => Replace(paths.CacheSize, $"{mb}");

    private static void Replace(string path, string text)
    {
        string temporary = path + ".new";
        File.WriteAllText(temporary, text);
        File.Move(temporary, path, overwrite: true);
    }

    /// <summary>Writes the parameters file, whole or not at all: the agent reads it at its start and whenever it changes.</summary>
    /// <returns>Its SHA-256 in hexadecimal digits, by which the agent's status says that it has read it.</returns>
    public static string WriteParameters(ClusterPaths paths, IReadOnlyDictionary<string, string> parameters)
    {
        string text = string.Concat(parameters.Select(p => $"{p.Key} = '{p.Value.Replace("'", "''", StringComparison.Ordinal)}'\n"));
        Replace(paths.Parameters, text);
        return Convert.ToHexStringLower(SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(text)));
    }
}
