namespace Redoubt.Storage.Rollbacks;

/// <summary>What followed when a disk was rolled back. The numbers are stored.</summary>
internal enum RollbackKind
{
    None = 0,

    /// <summary>It was noticed before the disk voted in that run.</summary>
    Noticed = 1,

    /// <summary>It was noticed only after the disk had voted.</summary>
    NoticedLate = 2,

    /// <summary>Most disks were rolled back, and the issuer has made them the members.</summary>
    Restored = 3,

    /// <summary>The disk was away when the volume was restored from others.</summary>
    Abandoned = 4,
}
