namespace Redoubt.WebConsole.Model;

/// <summary>How a history command ended.</summary>
/// <param name="ExitStatus">0, 1 or 2.</param>
/// <param name="Notes">Its standard error.</param>
public sealed record HistoryOutcome(int ExitStatus, string Notes);
