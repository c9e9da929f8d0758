namespace Redoubt.History.Recovery;

/// <summary>One table that a recovery has created or refilled.</summary>
/// <param name="Source">The table in the past state.</param>
/// <param name="Table">The live table that has the rows.</param>
/// <param name="Rows">With those of partitions and inheritance children.</param>
/// <param name="ReplacedRows">The rows that were deleted; null if the table is new.</param>
internal sealed record RecoveredTable(string Source, string Table, long Rows, long? ReplacedRows = null);
