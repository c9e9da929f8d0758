using System.Text.Json;
using Redoubt.Control.Environments;
using Redoubt.Control.Streams;

namespace Redoubt.Streaming;

/// <summary>A change stream's process.</summary>
internal static class Program
{
    private static int Main() =>
        JsonSerializer.Deserialize(Environment.GetEnvironmentVariable(Variables.StreamDefinition) ?? "null", StreamJson.Default.StreamDefinition) is null ? 2 : 0;
}
