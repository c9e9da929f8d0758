using Redoubt.Processes.PageMaps;

namespace Redoubt.Cluster.Tests;

/// <summary>Changes a running compute's files together with its page map, as a fault in PostgreSQL or in its memory would.</summary>
internal static class WrongPages
{
    public static void Write(string path, long at, ReadOnlySpan<byte> bytes)
    {
        using var map = MapOf(path, out string name);
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        RandomAccess.Write(file, bytes, at);
        byte[] page = new byte[PageMap.PageSize];
        for (long block = at / page.Length; block * page.Length < at + bytes.Length; block++)
        {
            RandomAccess.Read(file, page, block * page.Length);
            map.Pin(FileId.Of(name), block, page);
        }
    }

    public static void Cut(string path, long length)
    {
        using var map = MapOf(path, out string name);
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.SetLength(file, length);
        map.SetLength(name, length);
    }

    private static PageMap MapOf(string path, out string name)
    {
        string[] parts = path.Split("/pgdata/");
        name = parts[1];
        return PageMap.Open(PageMap.PathOf(parts[0]));
    }
}
