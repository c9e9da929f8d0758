namespace Redoubt.History.Changes;

/// <summary>
/// The heap blocks of one database, catalogs included, in which two states may show different rows. It may name too many, never too few.
/// A table whose file or columns differ between the states can differ in any block, whatever this says.
/// </summary>
/// <param name="files">Ascending ranges that do not overlap; null: any block may differ.</param>
internal sealed class ChangedBlocks(IReadOnlyDictionary<FileId, IReadOnlyList<BlockRange>>? files)
{
    /// <summary>For states between which the WAL is not known.</summary>
    public static ChangedBlocks Any { get; } = new(null);

    /// <summary>The files that have such blocks; null: any may have.</summary>
    public IEnumerable<FileId>? Files => files?.Keys;

    /// <summary>Those of one file; null: any of its blocks may differ.</summary>
    public IReadOnlyList<BlockRange>? Of(FileId file) => files is null ? null : files.GetValueOrDefault(file, []);
}
