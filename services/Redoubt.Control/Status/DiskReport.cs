namespace Redoubt.Control.Status;

/// <summary>Free space on the disk of a storage process.</summary>
/// <param name="Total">Size in bytes.</param>
/// <param name="Free">Free bytes.</param>
/// <param name="State">One of <see cref="DiskStates"/>.</param>
/// <param name="Message">What follows from the state; empty while there is enough space.</param>
public sealed record DiskReport(long Total, long Free, string? State, string? Message);
