namespace Redoubt.Migration.Physical;

/// <summary>A physical import cannot go on, and repeating a step would not help.</summary>
/// <param name="reason">A clause without a password.</param>
public sealed class ImportFailedException(string reason)
    : Exception($"{reason}; cancel the import, and start it again with an empty cluster.");
