using System.Globalization;
using Redoubt.Processes;

namespace Redoubt.Storage.Pages;

/// <summary>
/// The format of a page store's rows and files: an empty file <c>format-N</c> in its folder. A store without one has format 1.
/// </summary>
/// <remarks>
/// The format is not a row, because RocksDB may call the files of a later release corrupt, and a corrupt store is discarded. The file has
/// no contents, so it cannot be corrupted.
/// </remarks>
internal static class StoreFormat
{
    /// <summary>The format of a store that holds all pages.</summary>
    public const int Full = 1;

    /// <summary>The format of a store that holds only some partitions. An earlier program would read the other pages as zeros.</summary>
    public const int Current = 2;
    private const string Prefix = "format-";

    /// <summary>Returns why this program must not open a store, or null if it may or the store does not exist.</summary>
    public static string? Refusal(string folder)
    {
        int format = (Directory.Exists(folder) ? Directory.GetFiles(folder, Prefix + "*") : [])
            .Select(path => int.TryParse(Path.GetFileName(path).AsSpan(Prefix.Length), CultureInfo.InvariantCulture, out int n) ? n : 0)
            .Append(Current)
            .Max();
        return format > Current ? $"page store {folder} has format {format}; this program reads up to {Current}: use a newer one." : null;
    }

    /// <summary>Records, durably, that the store in a folder has a format.</summary>
    public static void Mark(string folder, int format = Full)
    {
        string path = Path.Combine(folder, $"{Prefix}{format}");
        if (!File.Exists(path))
        {
            File.WriteAllBytes(path, []);
            NativeIo.SyncDirectory(folder);
        }
    }

    /// <summary>Returns a store to format <see cref="Full"/>, once it holds all pages again.</summary>
    public static void MarkFull(string folder) => File.Delete(Path.Combine(folder, $"{Prefix}{Current}"));
}
