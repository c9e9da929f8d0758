namespace Redoubt.Wal.V19;

/// <summary>
/// The constants and field offsets of PostgreSQL 19's WAL and control file. In this version a checkpoint says whether logical decoding is
/// on, multixact offsets are 64 bits wide, and prune records set bits of the visibility map.
/// </summary>
internal sealed class Format19 : VersionFormat
{
    public static readonly Format19 Instance = new();

    public override ushort PageMagic => 0xD122;

    public override ushort OverwriteFlag => 0x0004;

    public override uint ControlVersion => 1905;

    public override uint CatalogVersion => 202610061;

    public override int ControlCrcOffset => 308;

    public override int XactStatsItemSize => 16;

    public override int MultiXactOffsetSize => 8;

    public override CheckPointFields CheckPoint { get; } = new()
    {
        Length = 96,
        LogicalDecoding = 24,
        NextXid = 32,
        OldestXid = 56,
        Time = 72,
    };

    public override ControlFields Control { get; } = new()
    {
        MinRecoveryPoint = 144,
        XlogBlockSize = 236,
        InitialChecksumVersion = 264,
        DataChecksumVersion = 268,
    };
}
