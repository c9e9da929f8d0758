namespace Redoubt.Wal.Tests;

/// <summary>The versions for a test that runs servers of its own. The quick tier runs one; it reads the shared WAL of all.</summary>
public static class TierVersions
{
    public static PgVersion[] All => Tier.IsQuick ? [PgVersion.Pg17] : [PgVersion.Pg17, PgVersion.Pg18];

    public static TheoryData<PgVersion> Rows => [.. All];
}
