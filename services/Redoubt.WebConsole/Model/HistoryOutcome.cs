namespace Redoubt.WebConsole.Model;

/// <summary>How a history command ended.</summary>
/// <param name="ExitStatus">0, 1 or 2.</param>
public sealed record HistoryOutcome(int ExitStatus, string Notes);
