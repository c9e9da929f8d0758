namespace Redoubt.Control.Postgres;

/// <summary>How PostgreSQL compresses the page images that it logs, as of an index build (docs/decisions/0177).</summary>
public static class WalCompression
{
    public const string Parameter = "wal_compression";

    /// <summary>Values of the parameter.</summary>
    public const string Off = "off", Pglz = "pglz", Lz4 = "lz4", Zstd = "zstd";

    /// <summary>What a cluster runs with unless its manifest says otherwise, or its PostgreSQL lacks the method.</summary>
    public const string Default = Lz4;
}
