using System.Text.Json.Serialization;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Routing;

namespace Redoubt.Gateway.Tenants;

/// <summary>The JSON that a shared gateway stores for its own restart and for its successors.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ListedTenant))]
[JsonSerializable(typeof(KeptLogins))]
internal sealed partial class TenantJson : JsonSerializerContext;
