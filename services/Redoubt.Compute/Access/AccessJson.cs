using System.Text.Json.Serialization;

namespace Redoubt.Compute.Access;

/// <summary>The JSON of a volume's records of its settings and of what was applied.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(SettingsRecord))]
[JsonSerializable(typeof(AppliedFacts.Record))]
internal sealed partial class AccessJson : JsonSerializerContext
{
    public const int Format = 1;
}
