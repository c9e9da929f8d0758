namespace Redoubt.WebConsole.Model;

/// <summary>The history window.</summary>
/// <param name="Window">The length that is asked for, such as <c>1d</c>.</param>
/// <param name="From">Earliest time that it has.</param>
/// <param name="Bytes">What it takes on one copy.</param>
/// <param name="Message">Why it is shorter than asked, and what to do.</param>
public sealed record HistoryWindowView(string? Window, DateTimeOffset? From, long? Bytes, string? Message);
