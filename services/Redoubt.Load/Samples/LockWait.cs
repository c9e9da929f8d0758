namespace Redoubt.Load.Samples;

/// <summary>Sessions that waited for the same blocker.</summary>
/// <param name="First">The first second of the minute that shows them.</param>
/// <param name="Last">The last one.</param>
/// <param name="Count">Sessions times seconds.</param>
public readonly record struct LockWait(int First, int Last, Blocker Blocker, int Count);
