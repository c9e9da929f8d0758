using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Redoubt.Manifests;

namespace Redoubt.Kubectl.Conversion.Fields;

/// <summary>
/// A value of the input that remembers what became of it. A mapping takes it, omits it with a reason, or refuses it. Whatever is left is
/// among the <see cref="Omissions"/> too, so no field can be dropped silently. A field that is not written exists as an empty one.
/// </summary>
/// <param name="refusals">The errors of the field's object.</param>
/// <param name="parent">As in <see cref="Omission.Parent"/>.</param>
internal sealed partial class Field(ManifestNode? node, List<ManifestError> refusals, string parent = "", string name = "")
{
    private OrderedDictionary<string, Field>? _entries;
    private List<Field>? _items;
    private bool _isTaken;
    private Reason? _reason;
    private Reason? _reasonOfRest;

    public bool Exists => node?.Value is not null;

    /// <summary>The text of a scalar, which stays untaken. Null for anything else.</summary>
    public string? Text => node is { Value: not null, Fields: null, Items: null } ? node.Text : null;

    /// <summary>The fields of a mapping.</summary>
    public IReadOnlyDictionary<string, Field> Entries => _entries ??= OpenMapping();

    /// <summary>The items of a list.</summary>
    public IReadOnlyList<Field> Items => _items ??= OpenList();

    private string Path => parent + name;

    /// <summary>The field at a path such as <c>storage.size</c>.</summary>
    public Field this[string path] => path.Split('.').Aggregate(this, (above, key) => above.Child(key));

    /// <summary>Whether a text has a placeholder that Flux or envsubst fills in. Extension images have one of their own.</summary>
    public static bool HasVariable(string text) => VariablePattern().IsMatch(text);

    /// <summary>Takes a scalar as it is written, also with variables. Null if it is missing or empty.</summary>
    public string? Take()
    {
        _isTaken = true;
        if (Exists && Text is null)
        {
            Refuse($"is {node!.Shown}; write a single value");
        }
        else if (Text is { } text && TemplatePattern().IsMatch(text))
        {
            Refuse("is a template; render it first, for example with helm template");
        }

        return Text is "" ? null : Text;
    }

    /// <summary>Takes a scalar that the conversion must understand, so that it cannot be a variable.</summary>
    public string? TakeLiteral()
    {
        string? text = Take();
        if (text is not null && HasVariable(text))
        {
            Refuse("has a variable whose value convert needs; substitute it first, for example with flux envsubst");
            return null;
        }

        return text;
    }

    public long? TakeNumber() => TakeTyped<long>("a whole number");

    public bool? TakeFlag() => TakeTyped<bool>("true or false");

    /// <summary>Takes the <c>name</c> of a mapping that must have one.</summary>
    public string TakeName()
    {
        string? taken = this["name"].Take();
        if (taken is null)
        {
            Refuse("has no name; add one");
        }

        return taken ?? "";
    }

    /// <summary>Takes a mapping of scalars, such as labels, with all values as text.</summary>
    public JsonObject TakeTexts() => new(Entries.Select(entry => KeyValuePair.Create(entry.Key, (JsonNode?)(entry.Value.Take() ?? ""))));

    /// <summary>Takes a value of any depth unchanged. It is for Kubernetes' own types, which Redoubt shares.</summary>
    public JsonNode? TakeWhole()
    {
        if (node?.Fields is not null)
        {
            var present = Entries.Where(entry => entry.Value.Exists);
            return new JsonObject(present.Select(entry => KeyValuePair.Create(entry.Key, entry.Value.TakeWhole())));
        }

        if (node?.Items is not null)
        {
            return new JsonArray([.. Items.Select(item => item.TakeWhole())]);
        }

        string text = Take() ?? "";
        return node?.Value switch
        {
            null => null,
            bool flag => JsonValue.Create(flag),
            long number => JsonValue.Create(number),
            _ => JsonValue.Create(text),
        };
    }

    /// <summary>Whether a key or a value anywhere in the field contains the text.</summary>
    public bool Mentions(string text) => node is not null && Mentions(node, text);

    /// <summary>Reports the whole field as not carried, also the parts that were taken.</summary>
    public void Omit(Reason reason) => _reason = reason;

    /// <summary>Gives the reason for those parts of the field that are neither taken nor omitted in the end.</summary>
    public void OmitRest(Reason reason) => _reasonOfRest = reason;

    /// <summary>Fails the conversion, if the field exists.</summary>
    /// <param name="problem">What follows the field's path in the sentence: the cause, a semicolon, and what to do.</param>
    public void Refuse(string problem)
    {
        if (Exists)
        {
            refusals.Add(new ManifestError(node!.Line, $"{Path} {problem}".TrimStart()));
        }
    }

    /// <summary>All that was not taken.</summary>
    /// <param name="fallback">The reason for what has none of its own.</param>
    public IEnumerable<Omission> Omissions(Reason fallback)
    {
        if (!Exists || (_isTaken && _reason is null))
        {
            return [];
        }

        var rest = _reasonOfRest ?? fallback;
        IEnumerable<Field>? children = (IEnumerable<Field>?)_entries?.Values ?? _items;
        if (_reason is not null || children is null)
        {
            return [new Omission(parent, name, _reason ?? rest)];
        }

        return children.SelectMany(child => child.Omissions(rest));
    }

    private static bool Mentions(ManifestNode value, string text) => value switch
    {
        { Fields: { } fields } => fields.Any(entry => entry.Key.Contains(text, StringComparison.Ordinal) || Mentions(entry.Value, text)),
        { Items: { } items } => items.Any(item => Mentions(item, text)),
        _ => value.Text.Contains(text, StringComparison.Ordinal),
    };

    [GeneratedRegex(@"(?<!\$)\$\{(?!image_root\})")]
    private static partial Regex VariablePattern();

    /// <summary>Only Helm's own words count: annotations of other tools, such as Vault's, have braces that must stay.</summary>
    [GeneratedRegex(@"\{\{[^}]*(\.Values|\.Release|\.Chart|\binclude |\btemplate |\btpl )|<no value>")]
    private static partial Regex TemplatePattern();

    private Field Child(string key) => Entries.GetValueOrDefault(key) ?? new Field(null, refusals);

    private T? TakeTyped<T>(string expected)
        where T : struct
    {
        if (TakeLiteral() is not { } text)
        {
            return null;
        }

        if (YamlScalar.Resolve(text) is T value)
        {
            return value;
        }

        Refuse($"is {node!.Shown}; write {expected}");
        return null;
    }

    private OrderedDictionary<string, Field> OpenMapping()
    {
        if (node?.Fields is null)
        {
            Refuse("is not a mapping; write its fields below it, indented, each as name: value");
        }

        string below = Path.Length == 0 ? "" : $"{Path}.";
        OrderedDictionary<string, Field> entries = [];
        foreach (var (key, value) in node?.Fields ?? [])
        {
            entries[key] = new Field(value, refusals, below, ManifestNode.Show(key));
        }

        return entries;
    }

    private List<Field> OpenList()
    {
        if (node?.Items is null)
        {
            Refuse("is not a list; write a line with - for each item");
        }

        // An item is easier to find by its name than by its position.
        var items = node?.Items ?? [];
        return [.. items.Select((item, at) => new Field(item, refusals, parent, $"{name}[{item["name"]?.Shown ?? $"{at}"}]"))];
    }
}
