using Microsoft.Win32.SafeHandles;
using Redoubt.Processes;

namespace Redoubt.Storage.Disks;

/// <summary>Finds a device's sector size: the smallest direct write that it takes without reading first.</summary>
internal static class Sectors
{
    public const int Small = 512, Large = 4096;

    /// <summary><see cref="Large"/>, unless the file system and the device both name small ones.</summary>
    public static int LengthOf(SafeFileHandle file)
    {
        var (device, alignment) = NativeFile.DirectAlignment(file);
        string queue = $"/sys/dev/block/{device}/queue";
        try
        {
            return alignment == Small && File.Exists($"{queue}/physical_block_size")
                && IsSmall("physical_block_size") && IsSmall("minimum_io_size") ? Small : Large;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Large;
        }

        bool IsSmall(string limit) => File.ReadAllText($"{queue}/{limit}").Trim() == $"{Small}";
    }
}
