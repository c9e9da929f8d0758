using System.Text.Json.Nodes;

namespace Redoubt.Local.Manifests;

/// <summary>
/// Does to an object what the API server does when it is created, by the custom resource definition in <c>crds/</c>: drops nulls, fills
/// in defaults, refuses unknown fields, and checks types, bounds, patterns, list keys and rules.
/// </summary>
internal sealed class SchemaValidator
{
    /// <summary>The schema of <c>metadata</c>. A custom resource definition leaves it out, because the API server knows it.</summary>
    private const string ObjectMeta = """
        type: object
        default: {}
        required: [name]
        properties:
          name: &text {type: string}
          namespace: {type: string, maxLength: 63, pattern: '^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$'}
          labels:
            type: object
            additionalProperties: {type: string, maxLength: 63, pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'}
          annotations: {type: object, additionalProperties: *text}
          finalizers: {type: array, items: *text}
          ownerReferences: &objects {type: array, items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
          managedFields: *objects
          generateName: *text
          uid: *text
          resourceVersion: *text
          selfLink: *text
          creationTimestamp: *text
          deletionTimestamp: *text
          generation: {type: integer}
          deletionGracePeriodSeconds: {type: integer}
        """;

    private static readonly Lazy<ManifestNode> ClusterSchema = new(LoadClusterSchema);
    private static readonly ManifestNode Anything = YamlComposer.Compose("", "x-kubernetes-preserve-unknown-fields: true")[0];

    private readonly List<ManifestError> _errors = [];
    private readonly List<(ManifestNode Schema, JsonNode? Value, ManifestNode Written)> _withRules = [];

    /// <summary>The schema of a DatabaseCluster, whose status is not looked at.</summary>
    public static ManifestNode Cluster => ClusterSchema.Value;

    /// <summary>A DatabaseCluster as the API server would store it.</summary>
    /// <returns>The object, which is usable only if there are no errors, and the errors.</returns>
    public static (JsonObject Value, IReadOnlyList<ManifestError> Errors) Admit(ManifestNode cluster)
    {
        var validator = new SchemaValidator();
        var value = validator.Convert(cluster, Cluster, "")!.AsObject();
        _ = value.Remove("status");

        // The CEL rules assume valid types and patterns, so they run only if the checks above have passed.
        if (validator._errors.Count == 0)
        {
            var rules = new ValidationRules();
            validator._errors.AddRange(validator._withRules.SelectMany(node => rules.Broken(node.Schema, node.Value, node.Written)));
        }

        return (value, validator._errors);
    }

    /// <summary>A value as JSON, unchecked.</summary>
    public static JsonNode? ToJson(ManifestNode node) => new SchemaValidator().Convert(node, Anything, "");

    private static ManifestNode LoadClusterSchema()
    {
        const string Resource = "DatabaseCluster.yaml";
        using var reader = new StreamReader(typeof(SchemaValidator).Assembly.GetManifestResourceStream(Resource)!);
        var schema = YamlComposer.Compose(Resource, reader.ReadToEnd())[0].At("spec.versions")!.Items![0].At("schema.openAPIV3Schema")!;
        schema["properties"]!.Fields!["metadata"] = YamlComposer.Compose(Resource, ObjectMeta)[0];
        schema["properties"]!.Fields!["status"] = Anything;
        return schema;
    }

    private static string? TypeOf(ManifestNode schema) =>
        schema["x-kubernetes-int-or-string"] is null ? schema["type"]?.Text : "integer or string";

    private static bool Fits(ManifestNode node, string? type) => type switch
    {
        null => true,
        "object" => node.Fields is not null,
        "array" => node.Items is not null,
        "integer" => node.Value is long,
        "number" => node.Value is long or double,
        "boolean" => node.Value is bool,
        "string" => node.Value is string,
        _ => node.Value is long or string,
    };

    private JsonNode? Convert(ManifestNode node, ManifestNode schema, string path)
    {
        string? type = TypeOf(schema);
        if (!Fits(node, type))
        {
            Refuse(node, $"{path} must be of type {type}, not {Remedies.ForType(node, schema, type!)}");
            return null;
        }

        var value = node.Value switch
        {
            null => null,
            bool flag => JsonValue.Create(flag),
            double number => JsonNode.Parse(YamlScalar.Format(number)),
            long number => ConvertInteger(node, number, schema, path),
            string text => ConvertText(node, text, schema, path),
            _ => node.Items is { } items ? ConvertItems(node, items, schema, path) : (JsonNode)ConvertFields(node, schema, path),
        };
        if (schema["enum"]?.Items is { } choices && !choices.Any(choice => Equals(choice.Value, node.Value)))
        {
            Refuse(node, $"{path} is {node.Shown}; write one of {string.Join(", ", choices.Select(choice => choice.Text))}");
        }

        if (schema["x-kubernetes-validations"] is not null)
        {
            _withRules.Add((schema, value, node));
        }

        return value;
    }

    private JsonObject ConvertFields(ManifestNode node, ManifestNode schema, string path)
    {
        var result = new JsonObject();
        int errors = _errors.Count;
        string Below(string name) => (path.Length == 0 ? "" : path + ".") + ManifestNode.Show(name);
        foreach (var (name, field) in node.Fields!)
        {
            if ((schema["properties"]?[name] ?? schema["additionalProperties"]) is not { } known)
            {
                if (schema["x-kubernetes-preserve-unknown-fields"] is null)
                {
                    Refuse(field, $"{Below(name)} is not a known field; {Remedies.ForUnknownField(name, schema, path)}");
                }
                else
                {
                    result[name] = Convert(field, Anything, Below(name));
                }
            }
            else if (field.Value is not null)
            {
                result[name] = Convert(field, known, Below(name));
            }
        }

        foreach (var (name, property) in schema["properties"]?.Fields ?? [])
        {
            if (!result.ContainsKey(name) && property["default"] is { } fallback)
            {
                result[name] = Convert(fallback.In(node.Line), property, Below(name));
            }
        }

        // Missing fields are reported only if this object has no other error, so that a misspelt field is one error, not two.
        foreach (var missing in _errors.Count > errors ? [] : schema["required"]?.Items?.Where(name => node[name.Text] is null) ?? [])
        {
            Refuse(node, $"{Below(missing.Text)} is missing; add it");
        }

        _ = HasCount(node, result.Count, schema, "Properties", path);
        return result;
    }

    private JsonArray ConvertItems(ManifestNode node, List<ManifestNode> items, ManifestNode schema, string path)
    {
        var result = new JsonArray();
        if (!HasCount(node, items.Count, schema, "Items", path))
        {
            return result;
        }

        var keys = schema["x-kubernetes-list-map-keys"]?.Items;
        bool unique = keys is not null || schema["x-kubernetes-list-type"]?.Text == "set";
        var lines = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var item in items)
        {
            int errors = _errors.Count;
            var value = Convert(item, schema["items"] ?? Anything, $"{path}[{result.Count}]");
            result.Add(value);
            if (!unique || _errors.Count != errors)
            {
                continue;
            }

            string identity = keys is null ? $"{value}" : string.Join(", ", keys.Select(key => $"{key.Text} {value![key.Text]}"));
            if (!lines.TryAdd(identity, item.Line))
            {
                Refuse(item, $"{path} has {ManifestNode.Show(identity)} in line {lines[identity]} already; remove one of the two");
            }
        }

        return result;
    }

    private JsonValue ConvertInteger(ManifestNode node, long number, ManifestNode schema, string path)
    {
        bool narrow = schema["format"]?.Text == "int32";
        long least = schema["minimum"]?.Value as long? ?? (narrow ? int.MinValue : long.MinValue);
        long most = schema["maximum"]?.Value as long? ?? (narrow ? int.MaxValue : long.MaxValue);
        if (number < least || number > most)
        {
            Refuse(node, $"{path} is {node.Shown}; write a number from {least} to {most}");
        }

        return JsonValue.Create(number);
    }

    private JsonValue ConvertText(ManifestNode node, string text, ManifestNode schema, string path)
    {
        if (HasCount(node, text.EnumerateRunes().Count(), schema, "Length", path)
            && ValidationRules.FormOf(schema) is var (pattern, remedy) && !ValidationRules.Matches(text, pattern))
        {
            Refuse(node, $"{path} is {node.Shown}; {Remedies.ForPattern(text, pattern, remedy, path)}");
        }

        return JsonValue.Create(text);
    }

    /// <summary>Checks a count against the schema's bounds, such as minLength and maxLength for "Length".</summary>
    private bool HasCount(ManifestNode node, int count, ManifestNode schema, string what, string path)
    {
        long least = schema["min" + what]?.Value as long? ?? 0, most = schema["max" + what]?.Value as long? ?? long.MaxValue;
        if (count < least || count > most)
        {
            string unit = what switch { "Length" => "characters", "Items" => "items", _ => "fields" };
            Refuse(node, $"{path} has {count} {unit}; write {(count < least ? $"at least {least}" : $"at most {most}")}");
        }

        return count >= least && count <= most;
    }

    private void Refuse(ManifestNode node, string message) => _errors.Add(new ManifestError(node.Line, message));
}
