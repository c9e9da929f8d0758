namespace Redoubt.Archive;

/// <summary>The newest span of an archive in which every point can be restored.</summary>
/// <param name="From">Volume LSN of the base backup that it begins with.</param>
/// <param name="FromTime">Earliest time that can be restored (<c>TimestampTz</c>); 0: not known.</param>
/// <param name="To">Volume LSN up to which the log has no gap.</param>
/// <param name="ToTime">Newest commit in group 0's log before its first gap (<c>TimestampTz</c>); 0: not known.</param>
/// <param name="IsOpen">True when no gap follows, so that the window grows with the log.</param>
public sealed record RestoreWindow(ulong From, long FromTime, ulong To, long ToTime, bool IsOpen);
