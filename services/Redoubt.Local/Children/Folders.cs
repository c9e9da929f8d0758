using Redoubt.Processes;

namespace Redoubt.Local.Children;

/// <summary>Deletes folders of which some may be mount points: those stay, empty.</summary>
internal static class Folders
{
    /// <summary>Deletes a folder with all that is in it.</summary>
    /// <returns>Mount points in it, or itself: all that stays.</returns>
    /// <exception cref="IOException">Something cannot be deleted for another reason.</exception>
    public static List<string> Delete(string folder)
    {
        var kept = Empty(folder);
        if (kept.Count > 0)
        {
            return kept;
        }

        try
        {
            Directory.Delete(folder);
            return kept;
        }
        catch (IOException) when (Mounts.IsMountPoint(folder))
        {
            return [folder];
        }
    }

    /// <summary>Deletes all that is in a folder.</summary>
    /// <returns>Mount points in it.</returns>
    /// <exception cref="IOException">Something cannot be deleted for another reason.</exception>
    public static List<string> Empty(string folder)
    {
        var kept = new List<string>();
        foreach (var entry in new DirectoryInfo(folder).EnumerateFileSystemInfos())
        {
            if (entry is DirectoryInfo && entry.LinkTarget is null)
            {
                kept.AddRange(Delete(entry.FullName));
            }
            else
            {
                entry.Delete();
            }
        }

        return kept;
    }
}
