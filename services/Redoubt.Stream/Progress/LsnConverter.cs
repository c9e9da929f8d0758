using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Wal;

namespace Redoubt.Streaming.Progress;

/// <summary>Reads and writes an LSN as a JSON string in PostgreSQL's notation.</summary>
internal sealed class LsnConverter : JsonConverter<Lsn>
{
    public override Lsn Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.TokenType == JsonTokenType.String && Lsn.TryParse(reader.GetString(), out var lsn) ? lsn
        : throw new JsonException("a value is not an LSN");

    public override void Write(Utf8JsonWriter writer, Lsn value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());
}
