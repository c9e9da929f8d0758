using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Control.Values;
using Redoubt.Protocol;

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

    /// <summary>The longest body that a gateway takes.</summary>
    public const int MaxBytes = 4 << 20;

    /// <summary>The most routes that a gateway takes.</summary>
    public const int MaxRoutes = 10_000;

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
    public static byte[] SignedBytes(string nonce, ReadOnlySpan<byte> body) =>
        Encoding.UTF8.GetBytes($"redoubt routes 1\n{nonce}\n{Hash(body)}");

    /// <summary>Why a gateway of the cluster with that volume refuses the list; null when it takes it.</summary>
    public string? ProblemFor(string root)
    {
        HashSet<string> names = [], volumes = new(StringComparer.OrdinalIgnoreCase) { root };
        HashSet<int> ports = [];
        return Routes.Count > MaxRoutes
            ? $"the list has more than {MaxRoutes} routes"
            : Routes.Select(Check).FirstOrDefault(problem => problem is not null);

        string? Check(BranchRoute? route) =>
            route is not { Name: { } name, Volume: { } volume } ? "a route needs a name and a volume"
            : !BranchName.IsValid(name) ? $"{UserText.Quote(name)} is no name of a branch; {BranchName.Rule}"
            : !names.Add(name) ? $"the list has {UserText.Quote(name)} twice"
            : !Guid.TryParseExact(volume, "D", out _) || !volumes.Add(volume) ? $"route {UserText.Quote(name)} needs a UUID of its own"
            : route.Port is { } port && (port is < 1 or > ushort.MaxValue || !ports.Add(port))
                ? $"route {UserText.Quote(name)} needs a port of its own"
            : null;
    }

    /// <summary>The request's body.</summary>
    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, RoutesJson.Default.RouteList);

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true)]
    [JsonSerializable(typeof(RouteList))]
    private sealed partial class RoutesJson : JsonSerializerContext;
}
