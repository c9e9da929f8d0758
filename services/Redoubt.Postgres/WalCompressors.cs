namespace Redoubt.Postgres;

/// <summary>Finds out which values of <c>wal_compression</c> a build of PostgreSQL accepts.</summary>
internal static class WalCompressors
{
    private const int ChunkBytes = 64 << 10;

    /// <summary>Returns the method if the program <c>postgres</c> in the folder was built with it, and otherwise <c>off</c>.</summary>
    public static string OrOff(string method, string binFolder) => method switch
    {
        "lz4" when !HasSymbol(binFolder, "\0LZ4_compress_default"u8) => "off",
        "zstd" when !HasSymbol(binFolder, "\0ZSTD_compress"u8) => "off",
        _ => method,
    };

    /// <summary>Looks for a function that xloginsert.c calls. Running the server to ask it would lengthen every start.</summary>
    private static bool HasSymbol(string binFolder, ReadOnlySpan<byte> name)
    {
        try
        {
            using var file = File.OpenHandle(Path.Combine(binFolder, "postgres"));
            byte[] chunk = new byte[ChunkBytes];
            long at = 0;
            while (true)
            {
                int read = RandomAccess.Read(file, chunk, at);
                if (read < name.Length)
                {
                    return false;
                }

                if (chunk.AsSpan(0, read).IndexOf(name) >= 0)
                {
                    return true;
                }

                // The chunks overlap, because the name may cross the end of one.
                at += read - name.Length + 1;
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A program may be executable without being readable. One that is missing is reported when it is run.
            return false;
        }
    }
}
