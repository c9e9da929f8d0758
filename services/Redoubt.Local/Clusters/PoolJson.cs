using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Redoubt.Local.Children;
using Redoubt.Processes;

namespace Redoubt.Local.Clusters;

/// <summary>Reads and writes the JSON files of local pools and their tenants.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, WriteIndented = true, RespectRequiredConstructorParameters = true, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(NodeBuild))]
[JsonSerializable(typeof(PoolSpec))]
[JsonSerializable(typeof(TenantClaim))]
internal sealed partial class PoolJson : JsonSerializerContext
{
    /// <summary>Reads a file; null if it is missing. A damaged file throws a <see cref="CliException"/>.</summary>
    public static T? Read<T>(string path, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return File.Exists(path) ? JsonSerializer.Deserialize(File.ReadAllBytes(path), type) : null;
        }
        catch (FileNotFoundException)
        {
            return null;
        }
        catch (JsonException e)
        {
            throw new CliException($"{path} is damaged ({e.Message})", "fix it, or put a copy of it back.");
        }
    }

    /// <summary>Writes a file durably and atomically.</summary>
    public static void Write<T>(string path, T value, JsonTypeInfo<T> type)
    {
        string folder = Directory.CreateDirectory(Path.GetDirectoryName(path)!).FullName;
        WholeFile.Replace(path, JsonSerializer.Serialize(value, type), isDurable: true);
        NativeIo.SyncDirectory(folder);
    }
}
