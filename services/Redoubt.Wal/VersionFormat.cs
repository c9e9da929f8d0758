namespace Redoubt.Wal;

/// <summary>What differs between PostgreSQL's major versions in the bytes this library reads and writes: one instance a version
/// (folders V17, V18, V19). Redo that differs asks here or lives in those folders.</summary>
internal abstract class VersionFormat
{
    /// <summary><c>XLOG_PAGE_MAGIC</c> (access/xlog_internal.h).</summary>
    public abstract ushort PageMagic { get; }

    /// <summary><c>PG_CONTROL_VERSION</c> (catalog/pg_control.h).</summary>
    public abstract uint ControlVersion { get; }

    /// <summary><c>CATALOG_VERSION_NO</c> (catalog/catversion.h).</summary>
    public abstract uint CatalogVersion { get; }

    /// <summary>Offset of <c>ControlFileData.crc</c>, bytes.</summary>
    public abstract int ControlCrcOffset { get; }

    /// <summary><c>sizeof(xl_xact_stats_item)</c> (access/xact.h), bytes.</summary>
    public abstract int XactStatsItemSize { get; }

    /// <summary><c>XLP_FIRST_IS_OVERWRITE_CONTRECORD</c>, the highest flag of a page header.</summary>
    public virtual ushort OverwriteFlag => 0x0008;

    /// <summary><c>sizeof(MultiXactOffset)</c>, bytes. Offsets of 4 bytes wrap around; those of 8 do not.</summary>
    public virtual int MultiXactOffsetSize => 4;

    /// <summary>Layout of <c>CheckPoint</c>.</summary>
    public virtual CheckPointFields CheckPoint { get; } = new() { Length = 88, NextXid = 24, OldestXid = 44, Time = 64 };

    /// <summary>Layout of <c>ControlFileData</c>.</summary>
    public virtual ControlFields Control { get; } = new() { MinRecoveryPoint = 136, XlogBlockSize = 224, DataChecksumVersion = 252 };

    /// <summary>The format of a version.</summary>
    public static VersionFormat Of(PgVersion version) => version switch
    {
        PgVersion.Pg17 => V17.Format17.Instance,
        PgVersion.Pg18 => V18.Format18.Instance,
        PgVersion.Pg19 => V19.Format19.Instance,
        _ => throw new ArgumentOutOfRangeException(nameof(version), version, "Only 17, 18 and 19 are known."),
    };
}
