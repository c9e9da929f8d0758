using System.Text.Json;
using Redoubt.Control.Postgres;

namespace Redoubt.Compute.Declared;

/// <summary>Reads <c>declared.json</c>. A missing file declares nothing.</summary>
internal static class DeclarationFile
{
    /// <returns>The declarations, and why the file cannot be used, or an empty text.</returns>
    public static (DeclaredObjects Declared, string Problem) Read(string? path)
    {
        var nothing = new DeclaredObjects(null, null);
        try
        {
            return (File.Exists(path) ? DeclaredObjects.Parse(File.ReadAllText(path)) : nothing, "");
        }
        catch (JsonException e)
        {
            return (nothing, $"{path} cannot be parsed: {e.Message}");
        }
    }
}
