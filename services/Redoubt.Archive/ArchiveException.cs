namespace Redoubt.Archive;

/// <summary>What an archive holds is damaged, incomplete, or not what was asked for.</summary>
/// <param name="message">What, and what to do.</param>
public sealed class ArchiveException(string message) : Exception(message)
{
    /// <summary>True when the object is intact, but was written with another key, in another format or by another database.</summary>
    public bool IsMismatch { get; init; }
}
