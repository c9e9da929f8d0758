using System.Text.Json;
using System.Text.Json.Serialization;

namespace Redoubt.Control.Branches;

/// <summary>
/// The scripts of a branch's ancestors, oldest first, and then its own, as a JSON file. The agent runs those of which its volume has no
/// record, so a branch of a branch that never ran is masked too.
/// </summary>
public sealed partial record BranchScripts(IReadOnlyList<BranchScript> Scripts)
{
    public static BranchScripts Parse(string text) =>
        JsonSerializer.Deserialize(text, ScriptsJson.Default.BranchScripts) is { Scripts: not null } scripts
            ? scripts
            : throw new JsonException("the document has no member \"scripts\"");

    public string ToJson() => JsonSerializer.Serialize(this, ScriptsJson.Default.BranchScripts);

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(BranchScripts))]
    private sealed partial class ScriptsJson : JsonSerializerContext;
}
