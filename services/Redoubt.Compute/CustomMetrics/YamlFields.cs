using Redoubt.Control.Values;

namespace Redoubt.Compute.CustomMetrics;

/// <summary>A mapping of a <see cref="YamlTree"/> whose keys are known. Every member throws a <see cref="QueryException"/>.</summary>
internal sealed class YamlFields
{
    private const int MaxItems = 500;

    private readonly OrderedDictionary<string, object?> _fields;

    public YamlFields(object? node, string[] known)
    {
        _fields = node as OrderedDictionary<string, object?>
            ?? throw new QueryException($"it is not a mapping; write keys such as \"{known[0]}:\" below it");
        if (_fields.Keys.FirstOrDefault(key => !known.Contains(key)) is { } unknown)
        {
            throw new QueryException($"the key {UserText.Quote(unknown)} is unknown; use {string.Join(", ", known)}");
        }
    }

    /// <summary>Null if it is missing or empty.</summary>
    public string? Text(string key) => _fields.GetValueOrDefault(key) switch
    {
        null or "" => null,
        string text => text,
        _ => throw new QueryException($"{key} is a list or a mapping; write a single value, in quotes"),
    };

    public bool Flag(string key) => Text(key)?.ToLowerInvariant() switch
    {
        "true" or "yes" or "on" => true,
        null or "false" or "no" or "off" => false,
        _ => throw new QueryException($"{key} is no Boolean; write true or false"),
    };

    public List<object?> List(string key) => _fields.GetValueOrDefault(key) switch
    {
        null => [],
        List<object?> { Count: <= MaxItems } items => items,
        _ => throw new QueryException($"{key} is not a list of at most {MaxItems} items; begin each item with \"- \""),
    };

    public OrderedDictionary<string, object?> Mapping(string key) => _fields.GetValueOrDefault(key) switch
    {
        null => [],
        OrderedDictionary<string, object?> { Count: <= MaxItems } fields => fields,
        _ => throw new QueryException($"{key} is not a mapping of at most {MaxItems} keys; write KEY: VALUE below it"),
    };
}
