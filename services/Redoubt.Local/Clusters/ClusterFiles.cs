using System.Security.Cryptography;
using System.Text;
using Redoubt.Control.Imports;
using Redoubt.Control.Postgres;
using Redoubt.Processes;

namespace Redoubt.Local.Clusters;

/// <summary>The files that the processes of a local cluster read: what a ConfigMap and Secrets are on Kubernetes.</summary>
internal static class ClusterFiles
{
    /// <summary>PostgreSQL lets only a superuser subscribe to a server that asks for no password.</summary>
    private const string Subscribers = "host all /^redoubt_import_ all scram-sha-256\n";

    /// <summary>Writes all of them, before the processes start.</summary>
    public static void Write(ClusterSpec spec, ClusterPaths paths)
    {
        Directory.CreateDirectory(paths.Logs);
        Directory.CreateDirectory(paths.For(spec).VolumeFiles);
        if (!spec.WithoutTls)
        {
            ClusterCertificates.Ensure(paths, spec, DateTimeOffset.UtcNow, isDown: true);
        }

        new ClusterLogins(paths).Complete(spec);
        _ = WriteConfiguration(spec, paths);
    }

    /// <summary>Writes the files that agents follow while they run, each whole or not at all.</summary>
    /// <returns>The SHA-256 of the parameters file, by which an agent's status says that it has judged parameters and rules.</returns>
    public static string WriteConfiguration(ClusterSpec spec, ClusterPaths paths, bool imports = false)
    {
        WholeFile.Replace(paths.Declared, spec.Declared ?? "{}");
        WholeFile.Replace(paths.CacheSize, $"{spec.CacheSizeMb}");
        string rules = spec.Hba + LocalAuth.Rules(spec);
        WholeFile.Replace(paths.Hba, (imports || new ImportFolder(paths).NeedsLogical ? Subscribers : "") + rules);
        string parameters = ParametersFile.Write(ParametersOf(spec, paths, imports)) + $"# with pg_hba.conf {Hash(rules)}\n";
        WholeFile.Replace(paths.Parameters, parameters);
        return Hash(parameters);
    }

    /// <summary>The user's parameters, with what the cluster's streams, import or export need.</summary>
    public static IReadOnlyDictionary<string, string> ParametersOf(ClusterSpec spec, ClusterPaths paths, bool imports = false)
    {
        imports |= new ImportFolder(paths).NeedsLogical;
        if (!imports && new StreamFolder(paths).Names().Count == 0)
        {
            return spec.Parameters;
        }

        Dictionary<string, string> parameters = new(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in spec.Parameters.Append(new("wal_level", "logical")))
        {
            parameters[name] = value;
        }

        if (imports)
        {
            ImportParameters.Raise(parameters, spec.Postgres);
        }

        return parameters;
    }

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
