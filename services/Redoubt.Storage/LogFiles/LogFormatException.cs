namespace Redoubt.Storage.LogFiles;

/// <summary>A file of this segment's directory that is not what it should be: foreign, newer, or damaged beyond what peers can heal in place.</summary>
public sealed class LogFormatException(string message, bool isDamage = false) : Exception(message)
{
    /// <summary>True for a log file that is damaged, and neither foreign nor newer: its entries come back from peers.</summary>
    public bool IsDamage => isDamage;

    /// <summary>True for a sound file that another release can read.</summary>
    internal bool IsOtherFormat { get; init; }
}
