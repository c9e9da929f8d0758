namespace Redoubt.Streaming.Tests.Engine;

/// <summary>A commit that a sink is about to make.</summary>
/// <param name="Events">How many it has.</param>
/// <param name="EarlierBatches">Commits with events since the sink was opened.</param>
/// <param name="State">The keys that it writes.</param>
internal sealed record SeenCommit(int Events, int EarlierBatches, IReadOnlyDictionary<string, byte[]> State)
{
    public bool HasTables => State.Keys.Any(key => key.StartsWith("table.", StringComparison.Ordinal));

    /// <summary>It ends inside a transaction.</summary>
    public bool Splits => State.TryGetValue("position", out byte[]? position) && position.AsSpan().IndexOf("\"split\""u8) >= 0;
}
