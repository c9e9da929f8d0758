namespace Redoubt.Storage.History;

/// <summary>Describes a transaction's entry in a summary. Without <see cref="Commit"/> and <see cref="Prepare"/>, it is an abort.</summary>
[Flags]
internal enum EndingFlags
{
    None = 0,
    Commit = 1,
    Prepare = 2,

    /// <summary>It may have records that were not read.</summary>
    Partial = 4,

    ChangesCatalog = 8,

    /// <summary>Lists of subtransactions, drops, locks and undone transactions follow.</summary>
    HasLists = 16,
}
