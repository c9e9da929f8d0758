using System.Text;
using System.Text.Json;
using Redoubt.Streaming.Sinks;

namespace Redoubt.Streaming.Tests.Events;

/// <summary>An event as a consumer sees it. A missing key or value is empty.</summary>
internal sealed record SeenEvent(string Topic, EventPosition Position, string Key, string Value)
{
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public JsonElement Payload => PayloadOf(Value);

    public string Operation => Value == "" ? "tombstone" : Payload.GetProperty("op").GetString()!;

    public JsonElement After => Payload.GetProperty("after");

    /// <summary>The operation, the key, <c>before</c> and <c>after</c>, without schemas and double quotes.</summary>
    public string Summary => string.Join(
        ' ',
        [Operation, Key == "" ? "-" : $"{PayloadOf(Key)}", .. Value == "" ? [] : new[] { Raw("before"), Raw("after") }])
        .Replace("\"", "", StringComparison.Ordinal);

    /// <summary>Also asserts that all is JSON in UTF-8, on one line, and fits the schema that it carries.</summary>
    public static List<SeenEvent> AllOf(EventBatch batch) =>
        [.. batch.Events.ToArray()
            .Select(e => new SeenEvent(e.Topic, e.Position, Checked(batch.KeyOf(e).Span), Checked(batch.ValueOf(e).Span)))];

    private static string Checked(ReadOnlySpan<byte> bytes)
    {
        string text = Strict.GetString(bytes);
        Assert.DoesNotContain(text, c => c < ' ');
        if (text != "" && JsonElement.Parse(text) is var json && json.TryGetProperty("payload", out var payload))
        {
            Assert.True(ConnectRules.Fits(json.GetProperty("schema"), payload), $"The payload does not fit its schema: {text}");
        }

        return text;
    }

    private static JsonElement PayloadOf(string text) =>
        JsonElement.Parse(text) is var json && json.TryGetProperty("payload", out var payload) ? payload : json;

    private string Raw(string member) => Payload.GetProperty(member).GetRawText();
}
