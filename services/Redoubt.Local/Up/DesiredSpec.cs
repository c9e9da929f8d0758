using Redoubt.Control.Values;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Up;

/// <summary>Computes the spec that <c>up</c> is to leave: the stored one, overridden by the manifest and then the options.</summary>
internal static class DesiredSpec
{
    private const int MostReplicas = 15;

    /// <param name="existing">Null: the cluster is new.</param>
    /// <param name="paths">The cluster's folder, used only in error messages.</param>
    /// <exception cref="CliException">A value is not possible, or cannot change.</exception>
    public static ClusterSpec Of(ClusterSpec? existing, UpRequest request, ClusterPaths? paths = null)
    {
        var manifest = request.Manifest;
        if ((request.Postgres ?? manifest?.Number("spec.postgres.version")) is { } major && major > existing?.Postgres)
        {
            string advice = $"{existing.Name} has PostgreSQL {existing.Postgres}, which up cannot change to {major}; "
                + $"run ./redoubt upgrade --postgres {major} {paths?.Options(existing.Name) ?? $"--name {existing.Name}"} first";
            throw request.Postgres is null ? manifest!.Refusal("spec.postgres.version", advice) : CliException.Usage(advice);
        }

        int? replicas = request.Replicas ?? manifest?.Number("spec.replicas");
        if (replicas is < 0 or > MostReplicas)
        {
            throw CliException.Usage($"--replicas {replicas} is not possible", $"use 0 to {MostReplicas}.");
        }

        var spec = existing
            ?? DesiredPool.WithDefaultCopies(new() { Name = request.Name, Volume = Guid.NewGuid(), HasDefaultHistory = true }, request);
        spec = spec with
        {
            Copies = Immutable("--copies", request.Copies, "spec.storage.copies", spec.Copies),
            Groups = Immutable("--groups", request.Groups, "spec.storage.groups", spec.Groups),
            Postgres = Immutable("--postgres", request.Postgres, "spec.postgres.version", spec.Postgres),
            Port = request.Port ?? spec.Port,
            WithoutTls = !request.Tls ?? spec.WithoutTls,
            Auth = request.Auth ?? spec.Auth,
            Trusts = request.Auth is null ? spec.Trusts : request.Auth == LocalAuth.Trust,
            Replicas = replicas is null ? spec.Replicas : ReplicaSpec.Fill(spec.Replicas, replicas.Value, spec.Primary),
        };
        spec = WithLayout(spec, request);
        if (manifest is not null)
        {
            spec = ManifestSpec.Apply(existing is null ? ManifestSpec.Create(spec, manifest, request.IsRestored) : spec, manifest);
        }

        spec = DesiredArchive.In(SpecPatches.Apply(spec, request), existing, request);
        if (request.Secrets is { HasAppPassword: true } && (spec.Bootstrap is not null || manifest!.Has("spec.database.owner")))
        {
            spec = spec with { AppUser = spec.AppUser ?? manifest!.Spec.Database.Owner };
        }

        // A key from a Secret is left out of the validation: it has been checked already, and its file is not written yet.
        (request.Secrets?.Archive?.KeyFile is null ? spec : spec with { ArchiveKey = null }).Validate();
        spec = DesiredPool.In(DesiredPeer.In(spec, existing, request), existing, request);
        if (spec.GatewayPort == spec.Port)
        {
            throw CliException.Usage($"PostgreSQL and the gateway cannot both have port {spec.Port}", "change --port or --gateway-port.");
        }

        if (spec.GatewayPort is not null)
        {
            spec.RequireFitsGateway();
        }

        return spec;

        int Immutable(string option, int? given, string path, int has)
        {
            int asked = given ?? manifest?.Number(path) ?? has;
            if (existing is null || asked == has)
            {
                return asked;
            }

            string change = $"{has}, which cannot change to {asked}", otherwise = "or make another cluster with --name";
            throw given is null
                ? manifest!.Refusal(path, $"{existing.Name} has {path} {change}; write {has}, {otherwise}")
                : CliException.Usage($"{existing.Name} has {option} {change}", $"leave the option out, {otherwise}.");
        }
    }

    /// <summary>A cluster keeps its page layout unless an option or a field names one.</summary>
    private static ClusterSpec WithLayout(ClusterSpec spec, UpRequest request)
    {
        const string CopiesField = "spec.storage.pageCopies", ShardsField = "spec.storage.pageShards";
        var manifest = request.Manifest;

        // A manifest that has one of the fields names the whole layout, as it does on Kubernetes.
        if (manifest is not null && (manifest.Has(CopiesField) || manifest.Has(ShardsField)))
        {
            spec = spec with { PageCopies = manifest.Number(CopiesField), PageShards = manifest.Number(ShardsField) ?? 1 };
        }

        int? copies = request.PageCopies ?? spec.PageCopies;
        int shards = request.PageShards ?? (request.PageCopies >= spec.Copies ? 1 : spec.PageShards);
        if (request is { PageCopies: null, PageShards: null, Manifest: not null }
            && PageLayoutRules.Fields.Problem(spec.Copies, spec.Groups, copies, shards) is { } problem)
        {
            throw request.Manifest.Refusal(CopiesField, problem);
        }

        return spec with { PageCopies = copies == spec.Copies && copies is 3 or 6 ? null : copies, PageShards = shards };
    }
}
