namespace Redoubt.Storage.Rocks;

/// <summary>RocksDB refused something; the message is its own.</summary>
internal sealed class RocksDbException(string message) : Exception(message)
{
    /// <summary>A file of the store fails its checksum, contradicts another, or names one that is not there, as a <c>CURRENT</c> with a flipped bit does
    /// (rocksdb/status.h: C callers get the code as the message's first word).</summary>
    public bool IsCorruption { get; } =
        message.StartsWith("Corruption", StringComparison.Ordinal) || message.Contains("No such file or directory", StringComparison.Ordinal);

    /// <summary>The disk is full: RocksDB goes on by itself once it is not.</summary>
    public bool IsNoSpace { get; } = message.Contains("No space left", StringComparison.Ordinal);

    /// <summary>The write was withheld from RocksDB, which is therefore sound.</summary>
    public bool IsWithheld { get; init; }
}
