using Redoubt.Protocol.V1;

namespace Redoubt.Protocol;

/// <summary>Who holds which copy's place, where that was changed since the volume was made (docs/decisions/0042). Knowledge only grows: of two members of a place the
/// one with the higher membership epoch counts, of equal ones that with the higher id.</summary>
public static class Membership
{
    /// <summary>True when a member takes the place of another one.</summary>
    /// <param name="member">It.</param>
    /// <param name="than">The other one; null: who held it when the volume was made.</param>
    public static bool IsNewer(this Member member, Member? than) =>
        than is null || member.Epoch > than.Epoch || (member.Epoch == than.Epoch && string.CompareOrdinal(member.Id, than.Id) > 0);

    /// <summary>As which member a process holds its copy's place, by its own word.</summary>
    /// <param name="state">What it answered.</param>
    /// <param name="copy">Its copy.</param>
    /// <returns>Null: as the first holder, or not at all.</returns>
    public static Member? HolderOf(this SegmentState state, int copy) =>
        state.Place == 0 ? null : state.Members.FirstOrDefault(m => m.Copy == copy && m.Epoch == state.Place);

    /// <summary>False when a newer holder of the place is known. The loser of a tie has the winner's epoch, so the ids are compared too.</summary>
    /// <param name="claimed">From <see cref="HolderOf"/>.</param>
    /// <param name="known">The newest holder that the caller has heard of; null: none.</param>
    public static bool IsCurrent(Member? claimed, Member? known) => known is null || !known.IsNewer(claimed);

    /// <summary>True when calls should go to its address from now on.</summary>
    /// <param name="member">It.</param>
    /// <param name="than">To whom they go now.</param>
    public static bool IsElsewhere(this Member member, Member than) =>
        member.Address.Length > 0 && member.Address != than.Address && !than.IsNewer(member);

    /// <summary>What a process is known by: scheme, host and port.</summary>
    public static string AddressOf(Uri endpoint) => endpoint.GetLeftPart(UriPartial.Authority);
}
