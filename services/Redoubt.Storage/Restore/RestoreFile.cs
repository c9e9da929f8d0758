using System.Text.Json;
using Redoubt.Control.Restores;
using Redoubt.Processes;

namespace Redoubt.Storage.Restore;

/// <summary>Reads the file that <c>REDOUBT_RESTORE_FILE</c> names.</summary>
internal static class RestoreFile
{
    /// <exception cref="ConfigurationException">It is missing or damaged.</exception>
    public static RestoreDocument Read(string path)
    {
        try
        {
            return RestoreDocument.Parse(File.ReadAllBytes(path)) is { IsUsable: true } document
                ? document
                : throw new ConfigurationException(
                    $"REDOUBT_RESTORE_FILE {path} names neither an archive nor a storage process of the source.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            throw new ConfigurationException($"REDOUBT_RESTORE_FILE {path} cannot be read: {e.Message}");
        }
    }
}
