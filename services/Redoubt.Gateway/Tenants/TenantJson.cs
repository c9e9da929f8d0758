using System.Text.Json.Serialization;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Routing;

namespace Redoubt.Gateway.Tenants;

/// <summary>What a shared gateway writes for itself and for its successors.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ListedTenant))]
[JsonSerializable(typeof(KeptLogins))]
internal sealed partial class TenantJson : JsonSerializerContext;
