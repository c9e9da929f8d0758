using System.Text.Json;
using System.Text.Json.Serialization;

namespace Redoubt.Local.Clusters;

/// <summary>Serializers of a cluster's files and its status, made at compile time: reflection would cost every command's start.</summary>
[JsonSerializable(typeof(ClusterSpec))]
[JsonSerializable(typeof(ClusterStatus))]
[JsonSerializable(typeof(BranchRecord))]
[JsonSerializable(typeof(InPlaceRecord))]
[JsonSerializable(typeof(StreamRecord))]
[JsonSerializable(typeof(Control.Imports.ImportStatus))]
internal sealed partial class FileJson : JsonSerializerContext
{
    public static FileJson Indented { get; } = new(new JsonSerializerOptions(Clusters.ClusterSpec.Json));
}
