using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Redoubt.Control.Gateway;

/// <summary>
/// The branches of a cluster, as its gateways get them: <c>PUT /routes</c> on the status port, with a signature of the cluster's CA in
/// <see cref="Replicas.AgentOrder.SignatureHeader"/>. The answer is the gateway's status.
/// </summary>
/// <param name="Routes">Ordered by name.</param>
public sealed partial record RouteList(IReadOnlyList<BranchRoute> Routes)
{
    /// <summary>Path of the request.</summary>
    public const string Path = "/routes";

    /// <summary>Reads a request's body.</summary>
    /// <exception cref="JsonException">It is no such document.</exception>
    public static RouteList Parse(ReadOnlySpan<byte> body) =>
        JsonSerializer.Deserialize(body, RoutesJson.Default.RouteList) is { Routes: not null } list
            ? list
            : throw new JsonException("the document has no member \"routes\"");

    /// <summary>Identifies a request's body.</summary>
    public static string Hash(ReadOnlySpan<byte> body) => Convert.ToHexStringLower(SHA256.HashData(body));

    /// <summary>What is signed.</summary>
    /// <param name="nonce">From the gateway's status. It changes with every list that the gateway accepts.</param>
    /// <param name="body">The request's.</param>
    public static byte[] SignedBytes(string nonce, ReadOnlySpan<byte> body) =>
        Encoding.UTF8.GetBytes($"redoubt routes 1\n{nonce}\n{Hash(body)}");

    /// <summary>The request's body.</summary>
    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, RoutesJson.Default.RouteList);

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true)]
    [JsonSerializable(typeof(RouteList))]
    private sealed partial class RoutesJson : JsonSerializerContext;
}
