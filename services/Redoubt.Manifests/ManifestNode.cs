namespace Redoubt.Manifests;

/// <summary>A value of a manifest, typed as kubectl types it, with aliases and merge keys resolved.</summary>
/// <param name="line">The line number, from 1. For the value of a field, it is the line of the field's name.</param>
/// <param name="value">Null, a bool, a long, a double, a string, <see cref="Fields"/> or <see cref="Items"/>.</param>
/// <param name="text">A scalar as it is written, without quotes.</param>
internal sealed class ManifestNode(int line, object? value, string text = "")
{
    private const int LongestShown = 60;

    public int Line { get; } = line;

    public object? Value { get; } = value;

    public string Text { get; } = text;

    /// <summary>Null when it is no mapping.</summary>
    public OrderedDictionary<string, ManifestNode>? Fields => Value as OrderedDictionary<string, ManifestNode>;

    /// <summary>Null when it is no sequence.</summary>
    public List<ManifestNode>? Items => Value as List<ManifestNode>;

    /// <summary>The value as a message shows it: short, and on one line.</summary>
    public string Shown => this switch
    {
        { Fields: not null } => "a mapping",
        { Items: not null } => "a list",
        { Text: "" } => "empty",
        _ => Show(Text),
    };

    /// <summary>A field; null when it is missing or null, which mean the same to Kubernetes.</summary>
    public ManifestNode? this[string name] => Fields?.GetValueOrDefault(name) is { Value: not null } field ? field : null;

    /// <summary>User's text for a message: short, and with control characters spelled out.</summary>
    public static string Show(string text) => string.Concat(text.EnumerateRunes().Take(LongestShown).Select(rune => rune.Value switch
    {
        '\n' => @"\n",
        < 0x20 or (>= 0x7F and < 0xA0) => $"\\x{rune.Value:X2}",
        _ => rune.ToString(),
    })) + (text.EnumerateRunes().Skip(LongestShown).Any() ? "…" : "");

    /// <summary>The field at a path such as <c>spec.storage.copies</c>; null when it is not written.</summary>
    public ManifestNode? At(string path) => path.Split('.').Aggregate((ManifestNode?)this, (node, name) => node?[name]);

    /// <summary>The same value, written in another line.</summary>
    public ManifestNode In(int otherLine) => new(otherLine, Value, Text);
}
