using System.Globalization;
using System.Text.Json;
using k8s;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;

namespace Redoubt.Local.Manifests;

/// <summary>
/// Reads a DatabaseCluster as <c>kubectl apply</c>, the API server and the operator together would. It decodes the text, parses the YAML,
/// picks the cluster's object, checks its parameters and the custom resource's schema and rules, and builds the typed spec.
/// </summary>
internal static class ManifestReader
{
    private const string ApiVersion = DatabaseCluster.Group + "/" + DatabaseCluster.Version;

    /// <param name="argument">A path, or <c>-</c> for standard input.</param>
    /// <param name="name">Which cluster, if the file has several.</param>
    /// <param name="cancellation">Ends the wait for a pipe.</param>
    /// <exception cref="CliException">It is refused; the message has file, line and remedy.</exception>
    public static async Task<Manifest> ReadAsync(string argument, string? name, CancellationToken cancellation) =>
        Parse(ManifestFile.NameOf(argument), await ManifestFile.ReadAsync(argument, cancellation), name);

    public static Manifest Parse(string file, string text, string? name = null)
    {
        List<ManifestNode> objects = [.. YamlComposer.Compose(file, text).SelectMany(document => Objects(file, document))];
        var written = Choose(file, objects, name);
        var version = written["apiVersion"];
        if (version?.Text != ApiVersion)
        {
            throw ManifestError.Refusal(
                file, (version ?? written).Line, $"apiVersion is {version?.Shown ?? "missing"}; write {ApiVersion}");
        }

        var (parameterErrors, warnings) = JudgeParameters(written.At("spec.postgres.parameters"));
        var (admitted, schemaErrors) = SchemaValidator.Admit(written);

        // The schema refuses some of the same parameters, with advice meant for Kubernetes. Those duplicates are dropped.
        List<ManifestError> errors = [.. parameterErrors, .. schemaErrors.Where(error => parameterErrors.All(p => p.Line != error.Line))];
        errors.AddRange(errors.Count == 0 ? JudgeExtensions(written) : []);
        if (errors.Count > 0)
        {
            throw ManifestError.Refusal(file, errors);
        }

        var named = written.At("spec.monitoring.customQueriesConfigMap")?.Items?.ConvertAll(item => item["name"]?.Text) ?? [];
        var configMaps = objects.FindAll(other => other["kind"]!.Text == "ConfigMap" && named.Contains(other.At("metadata.name")?.Text));
        var others = objects.Except(configMaps).Where(other => !IsCluster(other)).ToLookup(other => other["kind"]!.Text == "Secret");
        try
        {
            return new Manifest(
                file,
                KubernetesJson.Deserialize<DatabaseCluster>(admitted.ToJsonString()),
                written,
                [.. others[false].Select(other => $"{other["kind"]!.Shown} {NameOf(other)}".TrimEnd())],
                [.. warnings.Select(warning => warning.In(file))])
            {
                Secrets = [.. others[true].Select(secret => new ManifestSecret(file, secret))],
                ConfigMaps = configMaps,
            };
        }
        catch (Exception e) when (e is JsonException or FormatException or OverflowException or ArgumentException)
        {
            string path = (e as JsonException)?.Path?.TrimStart('$', '.') ?? "spec";
            throw ManifestError.Refusal(
                file, (written.At(path.Split('[')[0]) ?? written).Line, $"{path} has a value that Kubernetes cannot read; correct it");
        }
    }

    private static bool IsCluster(ManifestNode written) => written["kind"]!.Text == DatabaseCluster.KindName;

    private static string? NameOf(ManifestNode written) => written.At("metadata.name")?.Shown;

    private static IEnumerable<ManifestNode> Objects(string file, ManifestNode document) => document["kind"]?.Value switch
    {
        string kind when kind.EndsWith("List", StringComparison.Ordinal) && document["items"]?.Items is { } items =>
            items.SelectMany(item => Objects(file, item)),
        string => [document],
        _ => throw ManifestError.Refusal(
            file, document.Line,
            "this is not a Kubernetes object, because it has no kind; write kind: DatabaseCluster, or remove the --- before it"),
    };

    private static ManifestNode Choose(string file, List<ManifestNode> objects, string? name)
    {
        var clusters = objects.FindAll(IsCluster);
        if (objects.Find(o => !IsCluster(o)
            && DatabaseCluster.KindName.Equals(o["kind"]!.Text, StringComparison.OrdinalIgnoreCase)) is { } typo)
        {
            throw ManifestError.Refusal(file, typo["kind"]!.Line, $"kind is {typo["kind"]!.Shown}; write {DatabaseCluster.KindName}");
        }

        return (clusters.Count == 1 ? clusters : clusters.FindAll(cluster => name is not null && NameOf(cluster) == name)) switch
        {
            [var one] => one,
            [var first, var second, ..] => throw ManifestError.Refusal(
                file, second.Line, $"the cluster {name} is in line {first.Line} already; remove one of the two"),
            _ when clusters.Count == 0 => throw ManifestError.Refusal(
                file, objects.FirstOrDefault()?.Line ?? 1, "the file holds no object of kind DatabaseCluster; see examples/minimal.yaml"),
            _ => throw ManifestError.Refusal(
                file,
                clusters[1].Line,
                $"the file holds {clusters.Count} clusters ({ManifestNode.Show(string.Join(", ", clusters.Select(NameOf)))}); "
                + "choose one of them with --name"),
        };
    }

    /// <summary>The schema cannot refuse these entries. On Kubernetes, the agent reports them.</summary>
    private static IEnumerable<ManifestError> JudgeExtensions(ManifestNode written) =>
        from database in (written.At("spec.databases")?.Items ?? []).Append(written.At("spec.database"))
        from entry in database?["extensions"]?.Items ?? []
        let json = SchemaValidator.ToJson(entry)?.ToJsonString() ?? "null"
        let problem = JsonSerializer.Deserialize<DatabaseExtensionSpec>(json)!.Problem
        where problem is not null
        select new ManifestError(entry.Line, problem);

    private static (List<ManifestError> Errors, List<ManifestError> Warnings) JudgeParameters(ManifestNode? parameters)
    {
        if (parameters?.Fields is not { } fields)
        {
            return ([], []);
        }

        var values = SchemaValidator.ToJson(parameters).Deserialize<Dictionary<string, JsonElement>>();
        var (good, rejected) = ParameterText.Of(new PostgresSpec { Parameters = values });
        return (
            [.. rejected.Select(
                p => new ManifestError(fields[p.Name].Line, $"the parameter {ManifestNode.Show(p.Name)} is refused: {p.Reason}"))],
            [
                .. from field in fields
                   let read = good.GetValueOrDefault(field.Key.ToLowerInvariant())
                   where read is not null && MayMislead(field.Key, field.Value.Text, read)
                   select new ManifestError(
                       field.Value.Line,
                       $"{field.Key}: {field.Value.Shown} is read as {read}, as kubectl reads it; put it in quotes to keep the text"),
            ]);
    }

    /// <summary>
    /// Whether YAML's typing may have changed a value's meaning. PostgreSQL's own parameters take "on" and "true", or 1.10 and 1.1, for the
    /// same. To a custom parameter, whose name has a dot, every value is text.
    /// </summary>
    private static bool MayMislead(string name, string written, string read) => written != read
        && (name.Contains('.', StringComparison.Ordinal) || !(written.ToLowerInvariant() is "true" or "false" or "on" or "off"
            || (double.TryParse(written, CultureInfo.InvariantCulture, out double number) && YamlScalar.Format(number) == read)));
}
