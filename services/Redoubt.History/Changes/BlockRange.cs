namespace Redoubt.History.Changes;

/// <summary>Consecutive blocks of a file.</summary>
/// <param name="First">The first.</param>
/// <param name="Count">At least 1.</param>
internal readonly record struct BlockRange(uint First, uint Count);
