using System.Text.Json;
using System.Text.Json.Nodes;
using Redoubt.Manifests;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Redoubt.Kubectl.Conversion;

/// <summary>Writes resources as YAML that kubectl reads back with the same types.</summary>
internal static class YamlWriter
{
    public static string Write(IEnumerable<JsonObject> resources)
    {
        using var text = new StringWriter();
        var emitter = new Emitter(text, EmitterSettings.Default.WithIndentedSequences());
        emitter.Emit(new StreamStart());
        foreach (var resource in resources)
        {
            emitter.Emit(new DocumentStart());
            Emit(emitter, resource);
            emitter.Emit(new DocumentEnd(isImplicit: true));
        }

        emitter.Emit(new StreamEnd());
        return text.ToString();
    }

    private static void Emit(Emitter emitter, JsonNode? node)
    {
        switch (node)
        {
            case JsonObject mapping:
                emitter.Emit(new MappingStart());
                foreach (var (key, value) in mapping)
                {
                    emitter.Emit(TextOf(key));
                    Emit(emitter, value);
                }

                emitter.Emit(new MappingEnd());
                break;
            case JsonArray items:
                emitter.Emit(new SequenceStart(AnchorName.Empty, TagName.Empty, isImplicit: true, SequenceStyle.Block));
                foreach (var item in items)
                {
                    Emit(emitter, item);
                }

                emitter.Emit(new SequenceEnd());
                break;
            case JsonValue text when text.GetValueKind() == JsonValueKind.String:
                emitter.Emit(TextOf(text.GetValue<string>()));
                break;
            default:
                emitter.Emit(new Scalar(node?.ToJsonString() ?? "null"));
                break;
        }
    }

    /// <summary>Quotes what would be read as something else, such as <c>off</c>, <c>010</c> or a time.</summary>
    private static Scalar TextOf(string text)
    {
        bool mayBeTime = text is [>= '0' and <= '9', ..] && text.AsSpan().ContainsAny('-', ':');
        bool isPlain = YamlScalar.Resolve(text) is string && !mayBeTime && !text.Contains('\n', StringComparison.Ordinal);
        var style = isPlain ? ScalarStyle.Any : ScalarStyle.DoubleQuoted;
        return new Scalar(AnchorName.Empty, TagName.Empty, text, style, isPlainImplicit: true, isQuotedImplicit: true);
    }
}
