namespace Redoubt.WebConsole.Model;

/// <summary>A snapshot, as the console shows it.</summary>
/// <param name="State"><c>Ready</c>, <c>Waiting</c> or <c>Gone</c>.</param>
/// <param name="Lsn">It has everything up to here.</param>
/// <param name="Message">Why it is not ready, or what is special about it.</param>
public sealed record SnapshotView(string Name, string State, DateTimeOffset? Time, string? Lsn, string? Message = null);
