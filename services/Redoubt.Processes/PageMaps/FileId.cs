using System.Runtime.InteropServices;
using System.Text;

namespace Redoubt.Processes.PageMaps;

/// <summary>A file's key in the <see cref="PageMap"/>, as in pgshim's map.c. <paramref name="Low"/> chooses its lock.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
public readonly record struct FileId(ulong Low, uint High)
{
    /// <param name="name">The path relative to the data directory.</param>
    public static FileId Of(string name)
    {
        ulong low = 0;
        ulong high = 0;
        foreach (byte b in Encoding.UTF8.GetBytes(name))
        {
            low = SharedHash.Mix(low + b);
            high = SharedHash.Mix(high ^ low);
        }

        return new FileId(low, (uint)high);
    }
}
