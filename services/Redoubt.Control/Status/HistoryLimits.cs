namespace Redoubt.Control.Status;

/// <summary>What can shorten a history window. The names are also reasons of its condition.</summary>
public static class HistoryLimits
{
    public const string Size = "SizeLimit";

    /// <summary>The volume is running out of free space.</summary>
    public const string Space = "FreeSpace";

    /// <summary>The index of its WAL has reached its share of the process's memory.</summary>
    public const string Memory = "Memory";

    /// <summary>Its log files have reached their share of the process's file descriptors.</summary>
    public const string OpenFiles = "OpenFiles";
}
