using System.Security.Cryptography;
using System.Text;
using Redoubt.Control.Imports;
using Redoubt.Control.Postgres;
using Redoubt.Processes;

namespace Redoubt.Local.Clusters;

/// <summary>The files that the processes of a local cluster read: what a ConfigMap and Secrets are on Kubernetes.</summary>
internal static class ClusterFiles
{
    /// <summary>A pg_hba.conf rule for import roles: only a superuser may subscribe to a server that asks for no password.</summary>
    private const string Subscribers = "host all /^redoubt_import_ all scram-sha-256\n";

    /// <summary>Writes all files, before the processes start.</summary>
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

    /// <summary>Atomically replaces each file that the agents reread while they run.</summary>
    /// <returns>The parameters file's SHA-256. An agent reports it once it has evaluated the parameters and HBA rules.</returns>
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
