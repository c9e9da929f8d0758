using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Tools;
using Redoubt.Postgres.Libpq;

namespace Redoubt.Kubectl.Operations;

/// <summary>Writes <c>spec.bootstrap.import</c> or <c>spec.export</c>, and waits for the answer in <c>status.import</c>.</summary>
/// <param name="cluster">The cluster as it was read, or one without a uid that is yet to be created.</param>
internal sealed class ImportOperations(ClusterApi api, DatabaseCluster cluster, Deadline deadline, bool isExport)
{
    private static readonly TimeSpan CleanupLimit = TimeSpan.FromSeconds(10);
    private readonly string _name = cluster.Name(), _request = Guid.NewGuid().ToString("N")[..12];

    public string Cluster => _name;

    public ImportStatus Status => cluster.Status?.Import ?? throw CliException.NotFound(
        $"{_name} has no import or export under way", $"begin one with {Advice.Of($"import start {_name} --from URI")}");

    private string SeeStatus => $"see {Advice.Of($"import status {_name}")}";

    public async Task<ImportStatus> CheckAsync(ImportSpec spec, string? uri)
    {
        spec = await BeginAsync(spec with { Goal = nameof(ImportGoal.Check) }, uri);
        try
        {
            return await AwaitAsync(ImportGoal.Check, "the check", () => Task.FromResult("It is withdrawn."));
        }
        finally
        {
            await RemoveAsync(spec);
        }
    }

    public async Task<ImportStatus> StartAsync(ImportSpec spec, string? uri)
    {
        spec = await BeginAsync(spec, uri);
        var status = await AwaitAsync(ImportGoal.Follow, "the copy to begin", Continues);
        if (status.Phase == ImportPhases.Refused)
        {
            // The refused request is removed, or the operator would retry it and begin the import when nobody expects it.
            await RemoveAsync(spec);
            if (status.IsPhysical)
            {
                await Console.Error.WriteLineAsync($"A physical import needs a new cluster, so delete {_name} before the next try.");
            }
        }

        return status;
    }

    public async Task<ImportVerification> VerifyAsync()
    {
        _ = RequireSpec();
        await PatchAsync(api, new JsonObject { ["verifyRequest"] = _request });
        var found = await new Wait(deadline, "the verification", Continues).ForAsync(
            () => api.ClusterAsync(_name),
            c => c.Status?.Import?.Verification?.Request == _request || SpecOf(c)?.VerifyRequest != _request,
            Progress);
        return found.Status?.Import?.Verification is { } done && done.Request == _request ? done : throw TakenOver();
    }

    public async Task<ImportStatus> CutOverAsync(ImportGoal goal, bool reverse, string? address, IList<string>? skip)
    {
        var spec = RequireSpec();
        if (Status.Against(goal, reverse) is { } why)
        {
            throw new CliException(why);
        }

        // Without the reverse option, the manifest's own value stays in force.
        await PatchAsync(api, new JsonObject
        {
            ["goal"] = goal.ToString(),
            ["request"] = _request,
            ["reverse"] = reverse ? true : spec.Reverse,
            ["address"] = address ?? spec.Address,
            ["skip"] = Union(spec.Skip, skip) is { } all ? new JsonArray([.. all.Select(name => JsonValue.Create(name))]) : null,
        });
        var status = await AwaitAsync(goal, $"the {goal.ToString().ToLowerInvariant()}", () => WithdrawAsync(spec));
        if (status.HasReached(goal) != true)
        {
            _ = await WithdrawAsync(spec);
            throw new CliException(status.Failure());
        }

        return status;
    }

    public async Task<ImportStatus> CancelAsync()
    {
        var spec = RequireSpec();
        await PatchAsync(api, new JsonObject { ["goal"] = nameof(ImportGoal.Cancel), ["request"] = _request });
        string field = isExport ? "spec.export" : "spec.bootstrap.import";
        var status = await AwaitAsync(ImportGoal.Cancel, "the cancel", () => Task.FromResult(
            $"The cancel is retried; removing {field} gives it up. {Status.LeftBehind()}"));
        await RemoveAsync(spec);
        return status;
    }

    private static IList<string>? Union(IList<string>? before, IList<string>? more) =>
        more is null ? before : [.. (before ?? []).Union(more)];

    /// <summary>The Secret's entries: the URI, and the certificates and key that it names on this machine.</summary>
    private static Dictionary<string, byte[]> EntriesOf(Conninfo uri)
    {
        try
        {
            var entries = uri.Files.ToDictionary(file => file.Parameter, file => File.ReadAllBytes(file.Path));
            uri = entries.Keys.Aggregate(uri, (moved, name) => moved.With(name, $"{ImportSpec.SecretFolder}/{name}"));
            entries[ImportSpec.UriKey] = Encoding.UTF8.GetBytes(uri.ToText());
            return entries;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException($"A file of the connection string cannot be read: {e.Message}");
        }
    }

    private static string Progress(DatabaseCluster seen) =>
        seen.Status?.Import is { AnsweredRequest: not null } status ? status.Progress() : seen.Progress();

    private ImportSpec? SpecOf(DatabaseCluster seen) => isExport ? seen.Spec.Export : seen.Spec.Bootstrap.Import;

    private Task<string> Continues() => Task.FromResult($"The operator continues; {SeeStatus}");

    private CliException TakenOver() => new("Somebody else has changed the request", SeeStatus);

    private ImportSpec RequireSpec()
    {
        cluster.RequireNotPaused();
        return Status.VolumeId == cluster.Status!.VolumeId && SpecOf(cluster) is { } spec && spec.IsSubjectOf(Status, isExport) ? spec
            : throw new CliException($"The {Status.Title()} has ended or is being cancelled", SeeStatus);
    }

    /// <summary>The Secret is named after the server, so that no agent sees an order beside another server's URI.</summary>
    private string SecretFor(string server) =>
        $"{_name}-import-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(server)))[..8]}";

    private async Task<ImportSpec> BeginAsync(ImportSpec spec, string? uri)
    {
        cluster.RequireNotPaused();
        spec = spec with
        {
            Id = _request,
            Request = _request,
            SecretName = uri is null ? await CheckedAsync(spec.SecretName) : SecretFor(Conninfo.Parse(uri).ToString()),
        };
        if (cluster.IsStandby())
        {
            throw new CliException($"{_name} is a standby cluster", "promote it first.");
        }

        if (cluster.Status?.Import is { IsSettled: false } open)
        {
            // Repeating the same start gives the Secret a new password, and resumes what has failed.
            if (SpecOf(cluster) is not { Goal: null or nameof(ImportGoal.Follow) } same || same.SecretName != spec.SecretName
                || spec.Goal is not null || spec.Databases?.ToHashSet().SetEquals(same.Databases ?? []) == false)
            {
                throw new CliException($"{_name} has an unfinished {open.Title()}", "finish or cancel it first.");
            }

            spec = same with { Request = _request, Address = spec.Address ?? same.Address, Skip = Union(same.Skip, spec.Skip) };
        }
        else if (!isExport && cluster is { Status.Import.IsCutOver: true } or not { Spec.Bootstrap: { Restore: null, Snapshot: null } })
        {
            throw new CliException($"{_name} is not empty", "import into a new cluster.");
        }

        var entries = uri is null ? null : EntriesOf(Conninfo.Parse(uri));
        var owner = await WriteAsync(spec);
        if (entries is not null)
        {
            await api.ApplySecretAsync(new V1Secret
            {
                ApiVersion = "v1",
                Kind = V1Secret.KubeKind,
                Metadata = new V1ObjectMeta
                {
                    Name = spec.SecretName,
                    OwnerReferences = [new() { ApiVersion = owner.ApiVersion, Kind = owner.Kind, Name = _name, Uid = owner.Uid() }],
                },
                Data = entries,
            });
        }

        return spec;
    }

    private async Task<DatabaseCluster> WriteAsync(ImportSpec spec)
    {
        DatabaseCluster written;
        if (cluster.Uid() is null)
        {
            cluster.Spec.Bootstrap.Import = spec;
            await api.CreateAsync(DatabaseCluster.Plural, cluster);
            Console.WriteLine($"Created DatabaseCluster {_name} with the default settings");
            written = await api.ClusterAsync(_name);
        }
        else
        {
            // A merge patch keeps what it does not name. An earlier promote would cut an import over at once.
            var fields = JsonNode.Parse(KubernetesJson.Serialize(spec))!.AsObject();
            var earlier = JsonNode.Parse(KubernetesJson.Serialize(SpecOf(cluster) ?? spec))!.AsObject();
            earlier.Where(field => !fields.ContainsKey(field.Key)).ToList().ForEach(field => fields[field.Key] = null);
            var patch = new JsonObject
            {
                ["export"] = isExport ? fields : null,
                ["bootstrap"] = new JsonObject { ["import"] = isExport ? null : fields },
                ["promote"] = isExport ? cluster.Spec.Promote : null,
            };
            written = await api.PatchAsync(_name, new JsonObject { ["spec"] = patch });
        }

        return SpecOf(written) is not null ? written
            : throw new CliException("The CRD of DatabaseCluster has no import or export", "upgrade the operator first.");
    }

    /// <summary>Checks that a Secret has the URI. A user who may not read the Secret can still name it.</summary>
    private async Task<string> CheckedAsync(string secret)
    {
        try
        {
            return (await api.SecretAsync(secret)).Data?.ContainsKey(ImportSpec.UriKey) == true ? secret
                : throw new CliException($"Secret {secret} has no key {ImportSpec.UriKey}", "add the server's URI under it.");
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.Forbidden)
        {
            return secret;
        }
    }

    private Task<DatabaseCluster> PatchAsync(ClusterApi through, JsonObject? fields) => through.PatchAsync(_name, new JsonObject
    {
        ["spec"] = isExport ? new JsonObject { ["export"] = fields }
            : new JsonObject { ["bootstrap"] = new JsonObject { ["import"] = fields } },
    });

    private async Task<ImportStatus> AwaitAsync(ImportGoal goal, string awaited, Func<Task<string>> aftermath)
    {
        bool IsMine(DatabaseCluster seen) => seen.Status?.Import?.Request?.StartsWith($"{_request}/", StringComparison.Ordinal) == true;
        var found = await new Wait(deadline, awaited, aftermath).ForAsync(
            () => api.ClusterAsync(_name),
            c => IsMine(c) ? c.Status!.Import!.HasReached(goal) is not null : SpecOf(c)?.Request != _request,
            Progress);
        return IsMine(found) ? found.Status!.Import! : throw TakenOver();
    }

    private async Task<string> WithdrawAsync(ImportSpec before)
    {
        using var limit = new Deadline(CleanupLimit, CancellationToken.None);
        var fields = new JsonObject { ["goal"] = null };

        // With spec.promote set, "reverse" stays: taking it back would request a new cutover, without reverse replication.
        bool isPromoted = cluster.Spec.Promote is not null && !isExport;
        if (!isPromoted)
        {
            fields["reverse"] = before.Reverse;
        }

        try
        {
            _ = await PatchAsync(api.Until(limit), fields);
            return isPromoted ? $"spec.promote still asks for the cutover; {SeeStatus}"
                : $"The request is withdrawn, unless the servers have changed roles already; {SeeStatus}";
        }
        catch (CliException)
        {
            return $"The request could not be withdrawn and may still take effect; {SeeStatus}";
        }
    }

    /// <summary>Removes the field, and the Secret if this plugin has made it.</summary>
    private async Task RemoveAsync(ImportSpec spec)
    {
        using var limit = new Deadline(CleanupLimit, CancellationToken.None);
        var through = api.Until(limit);
        _ = await PatchAsync(through, null);
        try
        {
            if (spec.SecretName.StartsWith($"{_name}-import-", StringComparison.Ordinal)
                && (await through.SecretAsync(spec.SecretName)).Metadata.OwnerReferences?.Any(owner => owner.Name == _name) == true)
            {
                await through.DeleteSecretAsync(spec.SecretName);
            }
        }
        catch (ApiException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            // The cluster owns the Secret, so it is deleted with the cluster at the latest.
        }
    }
}
