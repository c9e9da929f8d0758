using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests;

/// <summary>The files of the custom resources and the C# types say the same.</summary>
public sealed class SchemaTests
{
    /// <summary>The kinds, by the type that stands for each.</summary>
    public static TheoryData<Type> Kinds => new(typeof(DatabaseCluster), typeof(DatabaseBranch), typeof(DatabaseSnapshot), typeof(SnapshotSchedule), typeof(ChangeStream),
        typeof(StoragePool), typeof(PoolClaim));

    private static JsonObject Crd(Type kind) =>
        YamlText.ReadAll(File.ReadAllText(Repository.PathOf("crds", $"{ResourceType.Of(kind).Plural}.{DatabaseCluster.Group}.yaml"))).Single().AsObject();

    private static JsonObject Root(Type kind) => Crd(kind)["spec"]!["versions"]!.AsArray().Single()!["schema"]!["openAPIV3Schema"]!.AsObject();

    private static Type TypeOf(Type kind, string part) => Nullable.GetUnderlyingType(kind.GetProperty(part)!.PropertyType) ?? kind.GetProperty(part)!.PropertyType;

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Every_property_of_the_schema_has_a_member_of_its_type_and_the_other_way_round(Type kind)
    {
        var differences = new List<string>();
        Compare("spec", Root(kind)["properties"]!["spec"]!.AsObject(), TypeOf(kind, "Spec"), differences);
        Compare("status", Root(kind)["properties"]!["status"]!.AsObject(), TypeOf(kind, "Status"), differences);
        Assert.Empty(differences);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Defaults_of_the_schema_are_the_initial_values_of_the_types(Type kind)
    {
        var filled = Defaulted(Root(kind)["properties"]!["spec"]!.AsObject(), new JsonObject())!;
        var initial = JsonNode.Parse(KubernetesJson.Serialize(Activator.CreateInstance(TypeOf(kind, "Spec"))!))!.AsObject();
        foreach (var required in Root(kind)["properties"]!["spec"]!["required"]?.AsArray().Select(r => (string)r!) ?? [])
        {
            initial.Remove(required); // always given
        }

        Assert.Equal(Sorted(filled).ToJsonString(), Sorted(initial).ToJsonString());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Names_and_versions_agree(Type kind)
    {
        var (crd, type) = (Crd(kind), ResourceType.Of(kind));
        Assert.Equal(type.Group, (string?)crd["spec"]!["group"]);
        Assert.Equal(type.Plural, (string?)crd["spec"]!["names"]!["plural"]);
        Assert.Equal(type.Kind, (string?)crd["spec"]!["names"]!["kind"]);
        Assert.Equal(type.Version, (string?)crd["spec"]!["versions"]![0]!["name"]);
        Assert.Equal($"{type.Plural}.{type.Group}", (string?)crd["metadata"]!["name"]);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Every_rule_has_a_message_that_says_what_to_do(Type kind)
    {
        var rules = Root(kind).DeepClone().AsObject();
        var messages = Find(rules, "x-kubernetes-validations").SelectMany(a => a.AsArray()).Select(r => (string?)r!["message"]).ToList();
        Assert.NotEmpty(messages);
        Assert.All(messages, m => Assert.Matches("write|remove|choose|make", m));
    }

    private static void Compare(string path, JsonObject schema, Type type, List<string> differences)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        var kind = (string?)schema["type"];
        if ((bool?)schema["x-kubernetes-int-or-string"] == true)
        {
            Expect(type == typeof(ResourceQuantity) || type == typeof(IntOrString));
        }
        else if ((bool?)schema["x-kubernetes-preserve-unknown-fields"] == true)
        {
            Expect(type == (kind is null ? typeof(DatabaseExtensionSpec) : typeof(IDictionary<string, JsonElement>)));
        }
        else if (kind is "integer")
        {
            Expect(type == ((string?)schema["format"] == "int64" ? typeof(long) : typeof(int)));
        }
        else if (kind is "boolean")
        {
            Expect(type == typeof(bool));
        }
        else if (kind is "string")
        {
            Expect(type == ((string?)schema["format"] == "date-time" ? typeof(DateTime) : typeof(string)));
        }
        else if (kind is "array")
        {
            Compare(path + "[]", schema["items"]!.AsObject(), ElementOf(type, typeof(IEnumerable<>), 0, path), differences);
        }
        else if (schema["additionalProperties"] is JsonObject values)
        {
            Compare(path + "{}", values, ElementOf(type, typeof(IDictionary<,>), 1, path), differences);
        }
        else
        {
            var properties = schema["properties"]!.AsObject();
            var members = type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
                .Select(p => (Property: p, Name: p.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name)).Where(m => m.Name is not null)
                .ToDictionary(m => m.Name!, m => m.Property);
            differences.AddRange(properties.Select(p => p.Key).Except(members.Keys).Select(n => $"{path}.{n} has no member in {type.Name}"));
            if (!path.Contains(".podTemplate.", StringComparison.Ordinal))
            {
                // Of containers and volumes it has what people need there.
                differences.AddRange(members.Keys.Except(properties.Select(p => p.Key)).Select(n => $"{path}.{n} of {type.Name} is not in the schema"));
            }

            foreach (var (name, member) in members.Where(m => properties.ContainsKey(m.Key)))
            {
                Compare($"{path}.{name}", properties[name]!.AsObject(), member.PropertyType, differences);
            }
        }

        void Expect(bool fits)
        {
            if (!fits)
            {
                differences.Add($"{path} is {schema.ToJsonString()} in the schema and {type.Name} in C#");
            }
        }
    }

    private static Type ElementOf(Type type, Type generic, int argument, string path)
    {
        var found = type.GetInterfaces().Append(type).FirstOrDefault(i => i.IsGenericType && i.GetGenericTypeDefinition() == generic);
        Assert.True(found is not null, $"{path} must be a {generic.Name}, is {type.Name}");
        return found.GetGenericArguments()[argument];
    }

    /// <summary>Defaulting as the API server does it: a default fills what is absent, then its properties are looked at.</summary>
    private static JsonNode? Defaulted(JsonObject schema, JsonNode? value)
    {
        value ??= schema["default"]?.DeepClone();
        if (value is JsonObject o && schema["properties"] is JsonObject properties)
        {
            foreach (var (name, property) in properties)
            {
                if (Defaulted(property!.AsObject(), o[name]?.DeepClone()) is { } filled)
                {
                    o[name] = filled;
                }
            }
        }

        return value;
    }

    private static JsonNode Sorted(JsonNode node) => node is JsonObject o
        ? new JsonObject(o.OrderBy(p => p.Key, StringComparer.Ordinal).Select(p => KeyValuePair.Create(p.Key, p.Value is null ? null : (JsonNode?)Sorted(p.Value))))
        : node.DeepClone();

    private static IEnumerable<JsonNode> Find(JsonNode node, string name) => node switch
    {
        JsonObject o => o.SelectMany(p => p.Value is null ? [] : p.Key == name ? [p.Value] : Find(p.Value, name)),
        JsonArray a => a.SelectMany(v => v is null ? [] : Find(v, name)),
        _ => [],
    };
}
