namespace Redoubt.Control.Postgres;

/// <summary>How PostgreSQL compresses the page images that it logs, as of an index build (docs/decisions/0177).</summary>
public static class WalCompression
{
    /// <summary>The parameter's name.</summary>
    public const string Parameter = "wal_compression";

    /// <summary>Values of the parameter.</summary>
    public const string Off = "off", Pglz = "pglz", Lz4 = "lz4", Zstd = "zstd";

    /// <summary>What a cluster runs with unless its manifest says otherwise, or its PostgreSQL lacks the method.</summary>
    public const string Default = Lz4;

    private const int ChunkBytes = 64 << 10;

    /// <summary>The method where this build of PostgreSQL has it, else <see cref="Off"/>.</summary>
    /// <param name="method">One of the values above.</param>
    /// <param name="binFolder">Where <c>postgres</c> is.</param>
    public static string OrOff(string method, string binFolder) => method switch
    {
        Lz4 when !HasSymbol(binFolder, "\0LZ4_compress_default"u8) => Off,
        Zstd when !HasSymbol(binFolder, "\0ZSTD_compress"u8) => Off,
        _ => method,
    };

    /// <summary>Looks for a function that xloginsert.c calls. Running the server to ask it would lengthen every start.</summary>
    private static bool HasSymbol(string binFolder, ReadOnlySpan<byte> name)
    {
        try
        {
            using var file = File.OpenHandle(Path.Combine(binFolder, "postgres"));
            byte[] chunk = new byte[ChunkBytes];
            for (long at = 0; RandomAccess.Read(file, chunk, at) is var read && read >= name.Length; at += read - name.Length + 1)
            {
                if (chunk.AsSpan(0, read).IndexOf(name) >= 0)
                {
                    return true;
                }
            }

            return false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A program may be executable without being readable. One that is missing is reported when it is run.
            return false;
        }
    }
}
