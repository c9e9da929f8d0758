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
    public const string Path = "/routes";

    public const int MaxBytes = 4 << 20;

    public const int MaxRoutes = 10_000;

    public static RouteList Parse(ReadOnlySpan<byte> body) =>
        JsonSerializer.Deserialize(body, RoutesJson.Default.RouteList) is { Routes: not null } list
            ? list
            : throw new JsonException("the document has no member \"routes\"");

    /// <summary>The SHA-256 of a request's body, in hexadecimal.</summary>
    public static string Hash(ReadOnlySpan<byte> body) => Convert.ToHexStringLower(SHA256.HashData(body));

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

        // Each Add also records the value, so that a later route cannot repeat it.
        string? Check(BranchRoute? route) => route switch
        {
            null or { Name: null } or { Volume: null } => "a route needs a name and a volume",
            _ when !BranchName.IsValid(route.Name) => $"{UserText.Quote(route.Name)} is no name of a branch; {BranchName.Rule}",
            _ when !names.Add(route.Name) => $"the list has {UserText.Quote(route.Name)} twice",
            _ when !Guid.TryParseExact(route.Volume, "D", out _) || !volumes.Add(route.Volume) =>
                $"route {UserText.Quote(route.Name)} needs a UUID of its own",
            { Port: { } port } when port is < 1 or > ushort.MaxValue || !ports.Add(port) =>
                $"route {UserText.Quote(route.Name)} needs a port of its own",
            _ => null,
        };
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, RoutesJson.Default.RouteList);

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true)]
    [JsonSerializable(typeof(RouteList))]
    private sealed partial class RoutesJson : JsonSerializerContext;
}
