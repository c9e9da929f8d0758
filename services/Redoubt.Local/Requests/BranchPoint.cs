namespace Redoubt.Local.Requests;

/// <summary>The value of <c>--at</c>. A text such as <c>yesterday</c> has two readings; a snapshot of that name counts first.</summary>
/// <param name="Snapshot">It may be the name of a snapshot.</param>
/// <param name="UnixUs">It may be a time; <see cref="Now"/> for the present.</param>
internal sealed record BranchPoint(ulong? Lsn = null, string? Snapshot = null, long? UnixUs = null)
{
    public const long Now = long.MaxValue;
}
