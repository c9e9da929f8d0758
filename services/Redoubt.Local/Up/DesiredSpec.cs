using k8s;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;

namespace Redoubt.Local.Up;

/// <summary>The cluster as it shall be: what is on disk, changed by the options and the manifest where that may change.</summary>
internal static class DesiredSpec
{
    private const int MostReplicas = 15;
    private const int LeastCacheMb = 256;

    /// <summary>The <see cref="ClusterSpec.Bootstrap"/> of a cluster whose source options have named.</summary>
    private const string UndeclaredSource = "{}";

    /// <param name="existing">What is on disk; null: the cluster is new.</param>
    /// <param name="paths">Where it is, for advice.</param>
    /// <exception cref="CliException">It cannot be, or cannot change so.</exception>
    public static ClusterSpec Of(ClusterSpec? existing, UpRequest request, ClusterPaths? paths = null)
    {
        var manifest = request.Manifest;
        int Fixed(string option, int? given, string path, int? has, int fallback)
        {
            int? asked = given ?? manifest?.Number(path);
            return has is null || asked is null || asked == has ? asked ?? has ?? fallback
                : throw (given is null
                    ? manifest!.Refusal(path, $"{existing!.Name} has {path} {has}, which cannot change to {asked}; write {has}, "
                        + "or make another cluster with --name")
                    : new CliException(
                        $"{existing!.Name} has {option} {has}, which cannot change to {asked}; leave the option out, "
                        + "or make another cluster with --name.",
                        CliException.WrongUsage));
        }

        if ((request.Postgres ?? manifest?.Number("spec.postgres.version")) is { } major && major > existing?.Postgres)
        {
            string advice = $"{existing.Name} has PostgreSQL {existing.Postgres}, which up cannot change to {major}; "
                + $"run ./redoubt upgrade --postgres {major} {paths?.Options(existing.Name) ?? $"--name {existing.Name}"} first";
            throw request.Postgres is null ? manifest!.Refusal("spec.postgres.version", advice)
                : new CliException(advice, CliException.WrongUsage);
        }

        var spec = existing ?? new ClusterSpec { Name = request.Name, Volume = Guid.NewGuid(), HasDefaultHistory = true };
        spec = spec with
        {
            Copies = Fixed("--copies", request.Copies, "spec.storage.copies", existing?.Copies, spec.Copies),
            Groups = Fixed("--groups", request.Groups, "spec.storage.groups", existing?.Groups, spec.Groups),
            Postgres = Fixed("--postgres", request.Postgres, "spec.postgres.version", existing?.Postgres, spec.Postgres),
            Port = request.Port ?? spec.Port,
            WithoutTls = !request.Tls ?? spec.WithoutTls,
            Auth = request.Auth ?? spec.Auth,
            Trusts = request.Auth is null ? spec.Trusts : request.Auth == LocalAuth.Trust,
            Replicas = (request.Replicas ?? manifest?.Number("spec.replicas")) switch
            {
                null => spec.Replicas,
                >= 0 and <= MostReplicas and int count => ReplicaSpec.Fill(spec.Replicas, count, spec.Primary),
                var count =>
                    throw CliException.Usage($"--replicas {count} is not possible", $"use 0 to {MostReplicas}."),
            },
        };
        spec = DesiredLoadHistory.In(DesiredHistory.In(DesiredLayout.In(spec, request), request), request);
        spec = existing is null && manifest is not null ? Created(spec, manifest, request.IsRestored) : spec;
        spec = DesiredArchive.In(manifest is null ? spec : With(spec, manifest), request);
        if (request.Secrets is { HasAppPassword: true } && (spec.Bootstrap is not null || manifest!.Has("spec.database.owner")))
        {
            spec = spec with { AppUser = spec.AppUser ?? manifest!.Spec.Database.Owner };
        }

        // A Secret's key has been checked, and is in no file yet.
        (request.Secrets?.Archive?.KeyFile is null ? spec : spec with { ArchiveKey = null }).Validate();
        spec = DesiredGateway.In(DesiredPool.In(DesiredPeer.In(spec, existing, request), existing, request), request);
        if (spec.Gateway is not null)
        {
            LocalGatewaySpec.RequireApplies(spec);
        }

        return spec;
    }

    /// <summary>What counts only when the database is made.</summary>
    private static ClusterSpec Created(ClusterSpec spec, Manifest manifest, bool isRestored) =>
        (SourceOf(manifest.Spec.Bootstrap) ?? (isRestored ? UndeclaredSource : null)) is { } source
        ? spec with
        {
            Bootstrap = source,
            AppDatabase = manifest.Has("spec.database.name") ? manifest.Spec.Database.Name : null,
            AppUser = manifest.Has("spec.database.owner") ? manifest.Spec.Database.Owner : null,
        }
        : spec with { AppDatabase = manifest.Spec.Database.Name, AppUser = manifest.Spec.Database.Owner, InitDb = InitDb(manifest) };

    private static ClusterSpec With(ClusterSpec spec, Manifest manifest)
    {
        RequireUnchanged(spec, manifest);
        RequireNoMissingStandby(spec, manifest);
        var declared = DeclaredObjects.Of(manifest.Spec);
        if (spec is { AppDatabase: null, Bootstrap: null } && manifest.Has("spec.database"))
        {
            // The agent makes the application's database only together with the cluster; to one that was made without, it is declared.
            var (name, owner) = (manifest.Spec.Database.Name, manifest.Has("spec.database.owner") ? manifest.Spec.Database.Owner : null);
            DeclaredObjects.Role[] owners = owner is null ? [] : [new(owner, Login: true, MemberOf: null)];
            declared = new DeclaredObjects(
                [.. (declared?.Roles ?? []).Concat(owners).DistinctBy(role => role.Name)],
                [new DeclaredObjects.Database(name, owner, null), .. declared?.Databases ?? []]);
            spec = spec with { AppDatabase = name, AppUser = owner };
        }

        return spec with
        {
            Parameters = ParameterText.Of(manifest.Spec.Postgres).Good,
            Hba = manifest.Spec.Postgres.PgHba is { Count: > 0 } rules ? string.Concat(rules.Select(rule => rule + "\n")) : null,
            Declared = declared?.ToJson(),
            CacheSizeMb = Mebibytes(manifest, "spec.compute.cacheSize", LeastCacheMb) ?? 0,
            Settings = manifest.Spec.Settings?.ToDictionary(),
            PrefetchMb = Mebibytes(manifest, "spec.compute.prefetchMemory", 1),
        };
    }

    /// <summary>As in the custom resource, a cluster keeps the value that it has.</summary>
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

    /// <summary>The custom resource's rules about changes, for the fields that are written.</summary>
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

        var (database, bootstrap) = (manifest.Spec.Database, manifest.Spec.Bootstrap);
        Require((spec.AppDatabase ?? database.Name) == database.Name, "spec.database.name", $"has the database {spec.AppDatabase}");
        Require((spec.AppUser ?? database.Owner) == database.Owner, "spec.database.owner", $"has the owner {spec.AppUser}");
        Require(SourceOf(bootstrap) == spec.Bootstrap, "spec.bootstrap.restore", "was not made from this archive and point in time");
        Require(SourceOf(bootstrap) == spec.Bootstrap, "spec.bootstrap.snapshot", "was not made from this snapshot");
        Require(false, "spec.bootstrap.branch", "was not made from a DatabaseBranch");
        Require(
            spec.Bootstrap is not null || WithoutDefault(spec.InitDb).SetEquals(WithoutDefault(InitDb(manifest))),
            "spec.bootstrap.initdb",
            "was made with another encoding or locale");

        // A release has stored the default encoding too, where it was written.
        static HashSet<KeyValuePair<string, string>> WithoutDefault(IReadOnlyDictionary<string, string>? initDb) =>
            [.. initDb?.Where(setting => setting.Value != new InitDbSpec().Encoding) ?? []];
    }

    private static string? SourceOf(BootstrapSpec bootstrap) =>
        (bootstrap.Restore ?? (object?)bootstrap.Snapshot) is { } source ? KubernetesJson.Serialize(source) : null;

    private static Dictionary<string, string> InitDb(Manifest manifest) =>
        new(ComputeEnvironment.InitDbVariables(manifest.Spec.Bootstrap.InitDb));

    private static int? Mebibytes(Manifest manifest, string path, int least) => manifest.Written.At(path) is not { } quantity ? null
        : new ResourceQuantity(quantity.Text).ToDouble() / (1 << 20) is var mb && mb >= least && mb < int.MaxValue ? (int)mb
        : throw manifest.Refusal(path, $"{path} is {quantity.Text}; write an amount from {least}Mi on, such as 1Gi");
}
