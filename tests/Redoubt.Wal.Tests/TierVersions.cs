namespace Redoubt.Wal.Tests;

/// <summary>The PostgreSQL versions for an expensive test: one in the quick tier, all in the others.</summary>
public static class TierVersions
{
    public static PgVersion[] All => Tier.IsQuick ? [PgVersion.Pg17] : [PgVersion.Pg17, PgVersion.Pg18];

    public static TheoryData<PgVersion> Rows => [.. All];
}
