namespace Redoubt.EndToEnd.Failover;

/// <summary>An acknowledged insert of a <see cref="RowWriter"/>.</summary>
/// <param name="Id">The row's number.</param>
/// <param name="Server">The start time of the postmaster that took it, which tells one primary from the next.</param>
/// <param name="Sent">When the statement was sent, by <see cref="RowWriter.Now"/>.</param>
/// <param name="Acknowledged">When the answer came.</param>
internal sealed record Commit(long Id, DateTime Server, TimeSpan Sent, TimeSpan Acknowledged);
