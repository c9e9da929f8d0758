namespace Redoubt.History.Listing;

/// <summary>The rows that a transaction changed in one table.</summary>
/// <param name="Name">As in SQL, with its schema.</param>
/// <param name="PartitionOf">The partitioned table at the top; null: it is no partition.</param>
/// <param name="Inserted">Also those that an update moved into this partition.</param>
/// <param name="Updated">A row counts each time.</param>
/// <param name="Deleted">Also those that an update moved out of this partition.</param>
internal sealed record TableRows(string Name, string? PartitionOf, long Inserted, long Updated, long Deleted);
