namespace Redoubt.Storage.Disks;

/// <summary>What the room on a disk allows.</summary>
public enum DiskState
{
    /// <summary>Everything.</summary>
    Ample,

    /// <summary>Everything, but people should know.</summary>
    Low,

    /// <summary>The reserve is begun: relations do not grow any more, log is kept no longer than needed. What deletes gets through.</summary>
    Tight,

    /// <summary>What is left belongs to the page store's merges: the log stops, but for an allowance in each epoch.</summary>
    Full,
}
