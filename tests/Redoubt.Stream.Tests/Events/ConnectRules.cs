using System.Text.Json;

namespace Redoubt.Streaming.Tests.Events;

/// <summary>What Kafka Connect's data model demands of a value with a schema.</summary>
internal static class ConnectRules
{
    public static bool Fits(JsonElement schema, JsonElement value) => (schema.GetProperty("type").GetString(), value.ValueKind) switch
    {
        (_, JsonValueKind.Null) => schema.GetProperty("optional").GetBoolean(),
        ("boolean", JsonValueKind.True or JsonValueKind.False) or ("string", JsonValueKind.String) => true,
        ("int16", JsonValueKind.Number) => value.TryGetInt16(out _),
        ("int32", JsonValueKind.Number) => value.TryGetInt32(out _),
        ("int64", JsonValueKind.Number) => value.TryGetInt64(out _),
        ("float" or "double", JsonValueKind.Number) => true,
        ("float" or "double", JsonValueKind.String) => value.GetString() is "NaN" or "Infinity" or "-Infinity",
        ("bytes", JsonValueKind.String) => value.TryGetBytesFromBase64(out _),
        ("array", JsonValueKind.Array) => value.EnumerateArray().All(item => Fits(schema.GetProperty("items"), item)),
        ("struct", JsonValueKind.Object) => schema.GetProperty("fields").GetArrayLength() == value.GetPropertyCount()
            && schema.GetProperty("fields").EnumerateArray().Zip(value.EnumerateObject())
                .All(pair => pair.First.GetProperty("field").GetString() == pair.Second.Name && Fits(pair.First, pair.Second.Value)),
        _ => false,
    };

    public static JsonElement Field(JsonElement schema, string name) =>
        schema.GetProperty("fields").EnumerateArray().Single(field => field.GetProperty("field").GetString() == name);
}
