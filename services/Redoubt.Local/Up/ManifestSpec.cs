using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;

namespace Redoubt.Local.Up;

/// <summary>Replaces a cluster's stored spec with that of a manifest, and enforces the custom resource's rules about changes.</summary>
internal static class ManifestSpec
{
    private const int LeastCacheMb = 256;

    /// <summary>The <see cref="ClusterSpec.Bootstrap"/> of a cluster whose source was named by options.</summary>
    private const string UndeclaredSource = "{}";

    /// <summary>The fields that are stored as they are written.</summary>
    private static readonly string[] Fields =
    [
        "postgres.pgHBA", "database", "roles", "databases", "compute.cacheSize", "compute.prefetchMemory", "settings", "gateway",
        "sleepAfter", "history", "monitoring.loadHistory", "objectStore", "retention", "peer", "bootstrap.initdb.postInitSQL",
    ];

    /// <summary>Adds the settings that apply only when the database is created.</summary>
    public static ClusterSpec Create(ClusterSpec spec, Manifest manifest, bool isRestored)
    {
        var database = manifest.Spec.Database;
        if ((SourceOf(manifest.Spec.Bootstrap) ?? (isRestored ? UndeclaredSource : null)) is not { } source)
        {
            return spec with { AppDatabase = database.Name, AppUser = database.Owner, InitDb = InitDb(manifest) };
        }

        return spec with
        {
            Bootstrap = source,
            AppDatabase = manifest.Has("spec.database.name") ? database.Name : null,
            AppUser = manifest.Has("spec.database.owner") ? database.Owner : null,
        };
    }

    /// <exception cref="CliException">It changes what cannot change, or has a value that a local cluster cannot use.</exception>
    public static ClusterSpec Apply(ClusterSpec spec, Manifest manifest)
    {
        RequireUnchanged(spec, manifest);
        RequireNoMissingStandby(spec, manifest);
        RequireSize(manifest, "spec.compute.cacheSize", LeastCacheMb);
        RequireSize(manifest, "spec.compute.prefetchMemory", 1);

        var stored = StoredSpec.Empty;
        foreach (string field in spec.Resource.SetByOptions.Where(field => !Overrides(manifest, field)))
        {
            stored = stored.WithOption(field, spec.Resource[field]);
        }

        var written = JsonNode.Parse(KubernetesJson.Serialize(manifest.Spec));
        foreach (string field in Fields.Where(field => manifest.Has($"spec.{field}")))
        {
            stored = stored.With(field, StoredSpec.At(written, field));
        }

        // A gateway that only sleepAfter implies is spelled out, so that it stays when an option turns sleep off.
        stored = stored.Has("sleepAfter") && !stored.Has("gateway") ? stored.With("gateway", new JsonObject()) : stored;
        spec = spec with { Resource = stored, Parameters = ParameterText.Of(manifest.Spec.Postgres).Good };
        return spec is { AppDatabase: null, Bootstrap: null } && manifest.Has("spec.database") ? WithLateDatabase(spec, manifest) : spec;
    }

    /// <summary>Whether a manifest takes a field over from the option that has set it.</summary>
    private static bool Overrides(Manifest manifest, string field) => field switch
    {
        "gateway" or "sleepAfter" => manifest.Has("spec.gateway") || manifest.Has("spec.sleepAfter"),
        "retention" => manifest.Has("spec.objectStore") || manifest.Has("spec.retention"),
        "monitoring" => manifest.Has("spec.monitoring.loadHistory"),
        _ => manifest.Has($"spec.{field}"),
    };

    /// <summary>The agent creates <c>spec.database</c> only in a new cluster, so one that is added later is declared instead.</summary>
    private static ClusterSpec WithLateDatabase(ClusterSpec spec, Manifest manifest)
    {
        string name = manifest.Spec.Database.Name;
        string? owner = manifest.Has("spec.database.owner") ? manifest.Spec.Database.Owner : null;
        var roles = spec.Resource["roles"]?.AsArray() ?? [];
        if (owner is not null && manifest.Spec.Roles?.Any(role => role.Name == owner) != true)
        {
            roles.Add(new JsonObject { ["name"] = owner });
        }

        var databases = spec.Resource["databases"]?.AsArray() ?? [];
        var late = new JsonObject { ["name"] = name, ["owner"] = owner };
        foreach (string field in (string[])["extensions", "schemas", "postInitSQL"])
        {
            late[field] = spec.Resource[$"database.{field}"];
        }

        databases.Insert(0, late);
        var stored = spec.Resource.With("database", null).With("roles", roles).With("databases", databases);
        return spec with { AppDatabase = name, AppUser = owner, Resource = stored };
    }

    /// <summary>Refuses an unsupported <c>synchronous_standby_names</c>, unless the cluster has that value already.</summary>
    private static void RequireNoMissingStandby(ClusterSpec spec, Manifest manifest)
    {
        const string Name = SynchronousStandbys.Parameter;
        if (ParameterText.Of(manifest.Spec.Postgres).Good.TryGetValue(Name, out string? names) && SynchronousStandbys.IsRefused(Name, names)
            && !spec.Parameters.Any(has => SynchronousStandbys.Is(has.Key) && has.Value == names))
        {
            string written = manifest.Spec.Postgres.Parameters!.Keys.First(SynchronousStandbys.Is);
            throw manifest.Refusal($"spec.postgres.parameters.{written}", SynchronousStandbys.Refusal);
        }
    }

    private static void RequireUnchanged(ClusterSpec spec, Manifest manifest)
    {
        void Require(bool holds, string path, string has)
        {
            if (!holds && manifest.Has(path))
            {
                throw manifest.Refusal(
                    path, $"{path} cannot change, and {spec.Name} {has}; remove it, or make another cluster with --name");
            }
        }

        var database = manifest.Spec.Database;
        bool hasSameSource = SourceOf(manifest.Spec.Bootstrap) == spec.Bootstrap;
        Require((spec.AppDatabase ?? database.Name) == database.Name, "spec.database.name", $"has the database {spec.AppDatabase}");
        Require((spec.AppUser ?? database.Owner) == database.Owner, "spec.database.owner", $"has the owner {spec.AppUser}");
        Require(hasSameSource, "spec.bootstrap.restore", "was not made from this archive and point in time");
        Require(hasSameSource, "spec.bootstrap.snapshot", "was not made from this snapshot");
        Require(false, "spec.bootstrap.branch", "was not made from a DatabaseBranch");
        Require(
            spec.Bootstrap is not null || WithoutDefault(spec.InitDb).SetEquals(WithoutDefault(InitDb(manifest))),
            "spec.bootstrap.initdb",
            "was made with another encoding or locale");

        // The default encoding is ignored, because an older cluster.json stores it if the manifest spelled it out.
        static HashSet<KeyValuePair<string, string>> WithoutDefault(IReadOnlyDictionary<string, string>? initDb) =>
            [.. initDb?.Where(setting => setting.Value != new InitDbSpec().Encoding) ?? []];
    }

    private static void RequireSize(Manifest manifest, string path, int leastMb)
    {
        if (manifest.Written.At(path) is { } size && new ResourceQuantity(size.Text).ToDouble() / (1 << 20) is var mebibytes
            && (mebibytes < leastMb || mebibytes >= int.MaxValue))
        {
            throw manifest.Refusal(path, $"{path} is {size.Text}; write an amount from {leastMb}Mi on, such as 1Gi");
        }
    }

    private static string? SourceOf(BootstrapSpec bootstrap) =>
        (bootstrap.Restore ?? (object?)bootstrap.Snapshot) is { } source ? KubernetesJson.Serialize(source) : null;

    private static Dictionary<string, string> InitDb(Manifest manifest) =>
        new(ComputeEnvironment.InitDbVariables(manifest.Spec.Bootstrap.InitDb));
}
