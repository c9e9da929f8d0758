using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;
using YamlDotNet.Serialization;

namespace Redoubt.Operator.Reconcile;

/// <summary>
/// The definitions of the custom resources that this operator was built with. Helm does not upgrade definitions, and the server takes no status with
/// a field that it does not know: so the operator that leads makes those that are missing and brings older ones up to date. One of a later release is left alone.
/// </summary>
public static class Definitions
{
    /// <summary>On a definition: a number that grows with each release that changes it.</summary>
    public const string RevisionAnnotation = "redoubt.dev/revision";

    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(1), LongestRetry = TimeSpan.FromMinutes(5);

    /// <summary>What is told on a cluster whose status the server does not take because its definition is too old.</summary>
    public static PlannedEvent Old { get; } = new(
        true, "DefinitionOld",
        "The DatabaseCluster CRD is older than the operator, which may not update it, so the status is not up to date: "
        + "kubectl apply --server-side --force-conflicts -f crds/, with the files of the operator's version");

    /// <summary>Whether the server refused a status because of a field that the definition lacks.</summary>
    public static bool AreOldBy(KubeApiException refusal) =>
        refusal.Message.Contains("field not declared in schema", StringComparison.Ordinal) || refusal.Message.Contains("unknown field \"status.", StringComparison.Ordinal);

    /// <summary>Renews them until cancelled, because an older release may be installed over them at any time.</summary>
    public static async Task KeepAsync(KubeApi api, ILogger log, CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            await RenewAsync(api, log, cancel);
            await Task.Delay(LongestRetry, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Applies each definition that the server lacks, or has in an older form, and retries after transient errors. Nothing that is wrong with that keeps the operator from its work.</summary>
    public static async Task RenewAsync(KubeApi api, ILogger log, CancellationToken cancel)
    {
        var assembly = typeof(Definitions).Assembly;
        var open = assembly.GetManifestResourceNames().Where(n => n.EndsWith(".redoubt.dev.yaml", StringComparison.Ordinal)).ToList();
        try
        {
            for (var pause = FirstRetry; ; pause = Durations.Min(pause * 2, LongestRetry))
            {
                foreach (var resource in open.ToList())
                {
                    if (await IsSettledAsync(resource))
                    {
                        open.Remove(resource);
                    }
                }

                if (open.Count == 0)
                {
                    return;
                }

                await Task.Delay(pause, cancel);
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // Ordered.
        }

        async Task<bool> IsSettledAsync(string resource)
        {
            var name = resource[..^".yaml".Length];
            try
            {
                using var reader = new StreamReader(assembly.GetManifestResourceStream(resource)!);
                await RenewAsync(api, new ObjectKey("", name), await reader.ReadToEndAsync(cancel), log, cancel);
                return true;
            }
            catch (Exception e) when (e is KubeApiException or HttpRequestException or IOException or JsonException
                || (e is OperationCanceledException && !cancel.IsCancellationRequested))
            {
                Log.DefinitionNotRenewed(log, name, e.Message);
                return e is KubeApiException { IsPermanent: true };
            }
        }
    }

    /// <summary>Whether the server's definition is to be replaced by a manifest: it differs in anything, and is not of a later release.</summary>
    public static bool IsOutdated(JsonElement theirs, string manifest)
    {
        var ours = Parse(manifest);

        // No release removes a field, so one that we do not know is of a later release too, and applying ours would prune what is stored in it.
        var (has, wanted) = (Fields(theirs.GetProperty("spec"), "").ToHashSet(), Fields(ours.GetProperty("spec"), ""));
        return Revision(theirs) <= Revision(ours) && !has.IsProperSupersetOf(wanted)
            && (Revision(theirs) < Revision(ours) || !AreEqual(theirs, ours));
    }

    /// <summary>
    /// Helm 4 applies the definitions of every chart that it installs, and so replaces its own with older ones. Once the operator has
    /// applied one too, the server refuses that as a conflict.
    /// </summary>
    private static bool IsHelmsAlone(JsonElement theirs, string manifest)
    {
        var appliers = theirs.GetProperty("metadata").TryGetProperty("managedFields", out var entries)
            ? entries.EnumerateArray().Where(e => e.GetProperty("operation").ValueEquals("Apply"))
                .Select(e => e.GetProperty("manager").ToString()).ToList()
            : [];
        return appliers.Exists(name => name.StartsWith("helm", StringComparison.Ordinal)) && !appliers.Contains(KubeApi.FieldManager)
            && Parse(manifest) is var ours && Revision(theirs) == Revision(ours) && AreEqual(theirs, ours);
    }

    private static bool AreEqual(JsonElement theirs, JsonElement ours) => ((string[])["names", "versions"]).All(
        part => JsonElement.DeepEquals(theirs.GetProperty("spec").GetProperty(part), ours.GetProperty("spec").GetProperty(part)));

    private static JsonElement Parse(string manifest) => JsonSerializer.SerializeToElement(
        new DeserializerBuilder().WithAttemptingUnquotedStringTypeDeserialization().Build().Deserialize(manifest));

    private static async Task RenewAsync(KubeApi api, ObjectKey key, string manifest, ILogger log, CancellationToken cancel)
    {
        for (int attempt = 1; ; attempt++)
        {
            using var found = await api.GetDocumentAsync(ResourceType.Definitions, key, cancel);
            if (found is not null && !IsOutdated(found.RootElement, manifest) && !IsHelmsAlone(found.RootElement, manifest))
            {
                return;
            }

            try
            {
                // Only the version that was judged is replaced: a newer operator may start at the same time.
                string guard = found is null ? "" : $"  resourceVersion: \"{found.RootElement.GetProperty("metadata").GetProperty("resourceVersion").GetString()}\"\n";
                await api.ApplyAsync(ResourceType.Definitions, key, manifest.ReplaceLineEndings("\n").Replace("\nmetadata:\n", "\nmetadata:\n" + guard, StringComparison.Ordinal), cancel);
                Log.DefinitionRenewed(log, key.Name);
                return;
            }
            catch (KubeApiException e) when (e.IsConflict && attempt < 10)
            {
                // Judged again.
            }
        }
    }

    /// <summary>0 for the definitions of releases that had no revision yet.</summary>
    private static int Revision(JsonElement definition) =>
        definition.GetProperty("metadata").TryGetProperty("annotations", out var annotations) && annotations.TryGetProperty(RevisionAnnotation, out var text)
        && int.TryParse(text.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out int revision) ? revision : 0;

    /// <summary>The paths of all fields that the schemas in a definition declare.</summary>
    private static IEnumerable<string> Fields(JsonElement part, string path) => part.ValueKind switch
    {
        JsonValueKind.Array => part.EnumerateArray().SelectMany((item, index) => Fields(item, $"{path}/{index}")),
        JsonValueKind.Object => part.EnumerateObject().SelectMany(
            p => Fields(p.Value, $"{path}/{p.Name}").Concat(path.EndsWith("/properties", StringComparison.Ordinal) ? [$"{path}/{p.Name}"] : [])),
        _ => [],
    };
}
