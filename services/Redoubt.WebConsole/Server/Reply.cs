using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;

namespace Redoubt.WebConsole.Server;

/// <summary>The answer to a request.</summary>
internal sealed record Reply(int Status, string ContentType, byte[] Body)
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    public static Reply Json<T>(T document) =>
        new(StatusCodes.Status200OK, "application/json; charset=utf-8", JsonSerializer.SerializeToUtf8Bytes(document, Options));

    public static Reply Error(int status, string sentence) => Json(new { Error = sentence }) with { Status = status };
}
