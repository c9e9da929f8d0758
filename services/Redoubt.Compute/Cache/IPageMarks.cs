using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>Tells whether a page that is not cached may have changed: a replica skips the records of such pages.</summary>
internal interface IPageMarks
{
    /// <summary>Changes, under the file's lock, whenever a record of the page is skipped.</summary>
    ulong MarkOf(in PageKey key);
}
