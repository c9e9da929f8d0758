using System.IO.Hashing;

namespace Redoubt.Compute.Cache;

/// <summary>A file on the cache's disk that ends with a hash of its contents.</summary>
internal static class SealedFile
{
    private const int HashLength = 16;

    public static void Write(string path, ReadOnlySpan<byte> contents)
    {
        using var file = File.Create(path);
        file.Write(contents);
        file.Write(XxHash128.Hash(contents));
    }

    public static byte[] Read(string path) => TryRead(path) ?? throw new IOException($"{path} is missing or damaged");

    /// <summary>Null if it is missing or damaged.</summary>
    public static byte[]? TryRead(string path)
    {
        byte[] file = File.Exists(path) ? File.ReadAllBytes(path) : [];
        bool isIntact = file.Length >= HashLength && XxHash128.Hash(file.AsSpan(..^HashLength)).SequenceEqual(file.AsSpan(^HashLength));
        return isIntact ? file[..^HashLength] : null;
    }
}
