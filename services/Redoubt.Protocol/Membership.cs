using Redoubt.Protocol.V1;

namespace Redoubt.Protocol;

/// <summary>Addresses of members, and the order of members in release 33c64ee. Quorums are counted by <see cref="Configurations.Quorum"/>.</summary>
public static class Membership
{
    /// <summary>True when a member takes the place of another one.</summary>
    /// <param name="member">It.</param>
    /// <param name="than">The other one; null: who held it when the volume was made.</param>
    public static bool IsNewer(this Member member, Member? than) =>
        than is null || member.Epoch > than.Epoch || (member.Epoch == than.Epoch && string.CompareOrdinal(member.Id, than.Id) > 0);

    /// <summary>True when calls should go to its address from now on.</summary>
    /// <param name="member">It.</param>
    /// <param name="than">To whom they go now.</param>
    [Obsolete("Use Configurations.MemberAddress.")]
    public static bool IsElsewhere(this Member member, Member than) =>
        member.Address.Length > 0 && member.Address != than.Address && !than.IsNewer(member);

    /// <summary>What a process is known by: scheme, host and port.</summary>
    public static string AddressOf(Uri endpoint) => endpoint.GetLeftPart(UriPartial.Authority);
}
