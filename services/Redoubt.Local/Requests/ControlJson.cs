using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Requests;

/// <summary>Serializers made at compile time: reflection would cost every command's start.</summary>
[JsonSerializable(typeof(ControlRequest))]
[JsonSerializable(typeof(ControlAnswer))]
internal sealed partial class ControlJson : JsonSerializerContext
{
    /// <summary>One line a document.</summary>
    public static ControlJson Line { get; } = new(new JsonSerializerOptions(ClusterSpec.Json) { WriteIndented = false });
}
