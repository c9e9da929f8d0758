using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Redoubt.Compute.CustomMetrics;

/// <summary>
/// Builds strings, lists and mappings from YamlDotNet's parser events, which need no reflection. The library's own object model would
/// follow any nesting until the agent's stack overflows, and has no merge keys.
/// </summary>
internal sealed class YamlTree
{
    private const int MaxLevels = 16;
    private const int MaxMergedFields = 100_000;

    private readonly Dictionary<AnchorName, object?> _anchors = [];
    private readonly Parser _parser;
    private int _mergedFields;
    private long _line = 1;

    private YamlTree(string text) => _parser = new Parser(new StringReader(text));

    /// <returns>Null, a string, a list of these, or an ordered dictionary of them.</returns>
    /// <exception cref="QueryException">It is not one YAML document. The message quotes no value, which may be a Secret's.</exception>
    public static object? Parse(string text)
    {
        var tree = new YamlTree(text);
        try
        {
            return tree.Document();
        }
        catch (Exception e) when (e is YamlException or InvalidOperationException or ArgumentException or OverflowException)
        {
            // The scanner throws the last three for some broken input, such as an unclosed bracket.
            tree._line = Math.Max(tree._line, (e as YamlException)?.Start.Line ?? 0);
            throw tree.Refusal("this is not YAML; check indentation, colons and quotes");
        }
    }

    private object? Document()
    {
        _ = _parser.Consume<StreamStart>();
        if (!_parser.TryConsume<DocumentStart>(out _))
        {
            return null;
        }

        object? root = Next(level: 0);
        _ = _parser.Consume<DocumentEnd>();
        while (_parser.TryConsume<DocumentStart>(out _))
        {
            if (Next(level: 0) is not null)
            {
                throw Refusal("the file has a second document; remove the --- between the queries");
            }

            _ = _parser.Consume<DocumentEnd>();
        }

        return root;
    }

    private object? Next(int level)
    {
        _line = _parser.Current!.Start.Line;
        if (_parser.TryConsume<AnchorAlias>(out var alias))
        {
            return _anchors.TryGetValue(alias.Value, out object? target)
                ? target
                : throw Refusal("an alias has no anchor before it; put a pattern such as \"*\" in quotes");
        }

        var node = _parser.Consume<NodeEvent>();
        object? value = node switch
        {
            Scalar { Style: ScalarStyle.Plain, Value: "" or "~" or "null" } => null,
            Scalar scalar => scalar.Value,
            _ when level == MaxLevels => throw Refusal($"values are nested more than {MaxLevels} levels deep; nest less"),
            SequenceStart => Sequence(level + 1),
            _ => Mapping(level + 1),
        };
        if (!node.Anchor.IsEmpty)
        {
            _anchors[node.Anchor] = value;
        }

        return value;
    }

    private List<object?> Sequence(int level)
    {
        List<object?> items = [];
        while (!_parser.TryConsume<SequenceEnd>(out _))
        {
            items.Add(Next(level));
        }

        return items;
    }

    private OrderedDictionary<string, object?> Mapping(int level)
    {
        OrderedDictionary<string, object?> fields = [];
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            string key = Next(level) as string ?? throw Refusal("a key is not a name; write one, or put it in quotes");
            if (fields.ContainsKey(key))
            {
                throw Refusal("this key is in its mapping already; remove one of the two");
            }

            fields[key] = Next(level);
        }

        if (fields.Remove("<<", out object? merged))
        {
            foreach (object? source in merged as List<object?> ?? [merged])
            {
                Merge(source, fields);
            }
        }

        return fields;
    }

    private void Merge(object? source, OrderedDictionary<string, object?> fields)
    {
        var more = source as OrderedDictionary<string, object?> ?? throw Refusal("<< merges mappings only; write <<: *anchor");
        _mergedFields += more.Count + 1;
        if (_mergedFields > MaxMergedFields)
        {
            throw Refusal($"<< merges more than {MaxMergedFields} fields; use fewer");
        }

        foreach (var (key, value) in more)
        {
            _ = fields.TryAdd(key, value);
        }
    }

    private QueryException Refusal(string problem) => new(FormattableString.Invariant($"line {_line}: {problem}"));
}
