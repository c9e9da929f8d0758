namespace Redoubt.Storage.Snapshots;

/// <summary>What the copies answered to a <see cref="CopyPoll"/>.</summary>
/// <param name="Values">The answers whose votes count.</param>
/// <param name="IsQuorum">They are the quorum that was asked for, in every group.</param>
/// <param name="Fewest">Votes of the group that has fewest.</param>
/// <param name="Problem">Why the last copy that failed did so.</param>
/// <param name="MetOtherGeneration">Some copy has another configuration than the one that was counted under.</param>
internal sealed record Answers<T>(
    List<(int Copy, uint Group, T Value)> Values, bool IsQuorum, int Fewest, string? Problem, bool MetOtherGeneration);
