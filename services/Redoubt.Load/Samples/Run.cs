namespace Redoubt.Load.Samples;

/// <summary>One run of PostgreSQL on one compute. It continues after a sleep that ends in the minute in which it began.</summary>
/// <param name="Id">Random.</param>
/// <param name="Began">When sampling began, in Unix seconds.</param>
/// <param name="IsPrimary">It is the primary, or a standby cluster's leader.</param>
/// <param name="RetentionMinutes">How long its agent wants the history kept.</param>
public sealed record Run(string Instance, ulong Id, long Began, bool IsPrimary, int RetentionMinutes);
