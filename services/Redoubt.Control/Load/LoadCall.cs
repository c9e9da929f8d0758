using System.Text.Json;

namespace Redoubt.Control.Load;

/// <summary>
/// How to ask <c>Redoubt.Storage load</c> or <c>Redoubt.Compute load</c>. Of that program's environment it needs only the variables of
/// <see cref="Environments.VolumeEnvironment"/>. It prints a <see cref="LoadReport"/> on one line, or a sentence on stderr with status 1.
/// </summary>
public static class LoadCall
{
    /// <summary>The argument that selects this mode. The query follows it, or comes on stdin.</summary>
    public const string Mode = "load";

    public static string[] Arguments(LoadQuery query) => [Mode, JsonSerializer.Serialize(query, LoadJson.Default.LoadQuery)];
}
