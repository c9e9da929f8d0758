using System.Globalization;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Redoubt.Manifests;

/// <summary>
/// Builds <see cref="ManifestNode"/> trees from YamlDotNet's parser events. YamlDotNet's own object model does not limit nesting or alias
/// expansion, has no merge keys, and types scalars differently from kubectl.
/// </summary>
internal sealed class YamlComposer(string file, string yaml)
{
    public const int MostLevels = 64;
    private const string StandardTag = "tag:yaml.org,2002:";
    private const string Template = "this is a template, not a manifest; render it first, for example with helm template";

    private readonly Dictionary<AnchorName, Composed> _anchors = [];
    private readonly Stack<int> _openBrackets = [];
    private readonly Parser _parser = new(new StringReader(yaml));
    private long _aliased;
    private int _line = 1;
    private bool _isInSecret;

    /// <summary>The documents of a file, without the empty ones.</summary>
    /// <exception cref="CliException">It is not YAML, is beyond a bound, or has what JSON cannot hold.</exception>
    public static List<ManifestNode> Compose(string file, string text)
    {
        var composer = new YamlComposer(file, text);
        try
        {
            return composer.Documents();
        }
        catch (Exception e) when (e is YamlException or InvalidOperationException or ArgumentException or OverflowException)
        {
            // YamlDotNet's scanner throws the last three exception types for some broken input, such as an unclosed bracket.
            throw composer.NotYaml(e as YamlException);
        }
    }

    private List<ManifestNode> Documents()
    {
        var documents = new List<ManifestNode>();
        _ = _parser.Consume<StreamStart>();
        while (_parser.TryConsume<DocumentStart>(out _))
        {
            _anchors.Clear();
            if (Next(0).Node is { Value: not null } document)
            {
                documents.Add(document);
            }

            _ = _parser.Consume<DocumentEnd>();
        }

        _ = _parser.Consume<StreamEnd>();
        return documents;
    }

    private Composed Next(int level)
    {
        var start = _parser.Current!;
        int line = _line = (int)start.Start.Line;
        if (start is AnchorAlias alias)
        {
            _ = _parser.MoveNext();
            return Alias(alias, level);
        }

        if (start is not Scalar && level == MostLevels)
        {
            throw TooDeep();
        }

        bool inBrackets = start is MappingStart { Style: MappingStyle.Flow } or SequenceStart { Style: SequenceStyle.Flow };
        if (inBrackets)
        {
            _openBrackets.Push(line);
        }

        var node = _parser.Consume<NodeEvent>();
        if (!node.Tag.IsEmpty && !node.Tag.IsNonSpecific && !node.Tag.Value.StartsWith(StandardTag, StringComparison.Ordinal))
        {
            throw Refusal(line, $"the tag {Show(node.Tag.Value)} means nothing to Kubernetes; write the value itself, in quotes");
        }

        var composed = node switch
        {
            Scalar scalar => new Composed(new ManifestNode(line, ValueOf(scalar), scalar.Value), scalar.Value.Length + 1, 0),
            SequenceStart => Sequence(line, level + 1),
            _ => Mapping(line, level + 1),
        };
        if (inBrackets)
        {
            _ = _openBrackets.Pop();
        }

        if (!node.Anchor.IsEmpty)
        {
            _anchors[node.Anchor] = composed;
        }

        return composed;
    }

    private Composed Alias(AnchorAlias alias, int level)
    {
        if (!_anchors.TryGetValue(alias.Value, out var target))
        {
            string name = Show(alias.Value.Value);
            throw Refusal(_line, $"*{name} has no complete anchor &{name} before it; write one, or put the text in quotes");
        }

        _aliased += target.Size;
        if (_aliased > ManifestFile.MostBytes)
        {
            throw Refusal(_line, "aliases expand to more than 1 MB; nest fewer of them");
        }

        return level + target.Levels <= MostLevels ? target : throw TooDeep();
    }

    private Composed Sequence(int line, int level)
    {
        var items = new List<Composed>();
        while (!_parser.TryConsume<SequenceEnd>(out _))
        {
            items.Add(Next(level));
        }

        return Composed.Of(new ManifestNode(line, items.ConvertAll(item => item.Node)), items);
    }

    private Composed Mapping(int line, int level)
    {
        var fields = new OrderedDictionary<string, ManifestNode>(StringComparer.Ordinal);
        var written = new Dictionary<string, int>(StringComparer.Ordinal);
        var parts = new List<Composed>();
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            bool merges = _parser.Current is Scalar { Value: "<<", Style: ScalarStyle.Plain };
            int at = (int)_parser.Current!.Start.Line;
            var key = Next(level);
            string name = NameOf(key.Node, at);
            if (!written.TryAdd(name, at))
            {
                throw Refusal(at, $"{ManifestNode.Show(name)} is in line {written[name]} already; remove one of the two");
            }

            bool wasInSecret = _isInSecret;
            _isInSecret |= name is "data" or "stringData";
            var value = Next(level);
            _isInSecret = wasInSecret;
            parts.AddRange(key, value);
            if (merges)
            {
                Merge(value.Node, at, fields, written);
            }
            else
            {
                fields[name] = value.Node.In(at);
            }
        }

        return Composed.Of(new ManifestNode(line, fields), parts);
    }

    private void Merge(ManifestNode from, int line, OrderedDictionary<string, ManifestNode> fields, Dictionary<string, int> written)
    {
        foreach (var source in from.Items ?? [from])
        {
            foreach (var (name, value) in source.Fields
                ?? throw Refusal(line, $"<< merges mappings, not {source.Shown}; write <<: *anchor"))
            {
                // In YAML a written field overrides a merged one; in kubectl the later one wins. Where they would differ, it is refused.
                if (written.TryGetValue(name, out int earlier))
                {
                    throw Refusal(line, $"<< would replace {ManifestNode.Show(name)} of line {earlier}; write << before the other fields");
                }

                fields.TryAdd(name, value);
            }
        }
    }

    private string NameOf(ManifestNode key, int line) => key.Value switch
    {
        string name => name,
        bool flag => flag ? "true" : "false",
        long number => number.ToString(CultureInfo.InvariantCulture),
        _ => throw Refusal(
            line, LooksLikeTemplate(line) ? Template : $"the name of a field is {key.Shown}; write a name, or put it in quotes"),
    };

    private object? ValueOf(Scalar scalar)
    {
        string? tag = scalar.Tag.IsEmpty ? null : scalar.Tag.IsNonSpecific ? "str" : scalar.Tag.Value[StandardTag.Length..];
        object? value = tag is "str" || (tag is null && scalar.Style != ScalarStyle.Plain)
            ? scalar.Value : YamlScalar.Resolve(scalar.Value);
        return (tag, value) switch
        {
            (_, double number) when !double.IsFinite(number) => throw Refusal(
                _line, $"{Show(scalar.Value)} is not valid JSON; put it in quotes"),
            (null or "str", _) or ("null", null) or ("bool", bool) or ("int", long) or ("float", long or double) => value,
            _ => throw Refusal(_line, $"{Show(scalar.Value)} cannot be read as !!{Show(tag!)}; remove the tag"),
        };
    }

    private CliException NotYaml(YamlException? error)
    {
        // The scanner reads ahead of the last event, and marks some errors where their block began.
        int line = Math.Max(_line, (int)(error?.Start.Line ?? 0)), last = Math.Max(line, (int)(error?.End.Line ?? 0)) + 1;
        string[] lines = Lines();
        for (int at = _line; at <= Math.Min(last, lines.Length); at++)
        {
            if (LooksLikeTemplate(at))
            {
                return Refusal(at, Template);
            }

            if (_openBrackets.Count == 0 && lines[at - 1].TrimStart(' ').StartsWith('\t'))
            {
                return Refusal(at, "this is not YAML: the line is indented with a tab; use spaces");
            }
        }

        return _openBrackets.TryPeek(out int opened) && (error is null || opened < line)
            ? Refusal(opened, "this is not YAML: a { or [ is not closed, or a comma is missing after it; add what is missing")
            : Refusal(line, error is null ? "this is not YAML; check that every { and [ is closed"
                : $"this is not YAML ({error.Message.TrimEnd('.')}); check indentation, colons and quotes");
    }

    /// <summary>A value for a message, unless it may be a Secret's.</summary>
    private string Show(string text) => _isInSecret ? "…" : ManifestNode.Show(text);

    private string[] Lines() => yaml.ReplaceLineEndings("\n").Split('\n');

    private bool LooksLikeTemplate(int line) => Lines().ElementAtOrDefault(line - 1)?.Contains("{{", StringComparison.Ordinal) == true;

    private CliException TooDeep() =>
        Refusal(_line, $"values are nested more than {MostLevels} levels deep; close the brackets or nest less");

    private CliException Refusal(int line, string message) => ManifestError.Refusal(file, line, message);

    /// <param name="Size">The approximate number of characters with all aliases expanded.</param>
    /// <param name="Levels">The nesting depth of mappings and sequences.</param>
    private sealed record Composed(ManifestNode Node, long Size, int Levels)
    {
        public static Composed Of(ManifestNode node, List<Composed> parts) =>
            new(node, 1 + parts.Sum(part => part.Size), 1 + parts.Select(part => part.Levels).DefaultIfEmpty().Max());
    }
}
