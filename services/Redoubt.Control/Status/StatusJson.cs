using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Redoubt.Control.Status;

/// <summary>The JSON form of the <c>/status</c> documents. Readers ignore unknown members, so releases can be mixed.</summary>
public static partial class StatusJson
{
    /// <summary>A storage process's document; null members are written.</summary>
    public static JsonTypeInfo<StorageReport> Storage => StorageContext.Default.StorageReport;

    /// <summary>A compute's document; null members are left out.</summary>
    public static JsonTypeInfo<ComputeReport> Compute => ComputeContext.Default.ComputeReport;

    /// <summary>A gateway's document; null members are left out.</summary>
    public static JsonTypeInfo<GatewayReport> Gateway => ComputeContext.Default.GatewayReport;

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
    [JsonSerializable(typeof(StorageReport))]
    private sealed partial class StorageContext : JsonSerializerContext;

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonSerializable(typeof(ComputeReport))]
    [JsonSerializable(typeof(GatewayReport))]
    private sealed partial class ComputeContext : JsonSerializerContext;
}
