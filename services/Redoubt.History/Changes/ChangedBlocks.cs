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

    /// <summary>The files with changed blocks; null if any file may have changed.</summary>
    public IEnumerable<FileId>? Files => files?.Keys;

    /// <summary>The changed blocks of one file; null if any of them may differ.</summary>
    public IReadOnlyList<BlockRange>? Of(FileId file) => files is null ? null : files.GetValueOrDefault(file, []);
}
