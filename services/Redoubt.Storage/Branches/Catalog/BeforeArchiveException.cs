namespace Redoubt.Storage.Branches.Catalog;

/// <summary>A point lies before the first base backup that a branch can start from.</summary>
internal sealed class BeforeArchiveException(string message, ulong earliest) : Exception(message)
{
    /// <summary>The LSN of that base backup; the largest value if there is none.</summary>
    public ulong Earliest => earliest;
}
