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

    /// <summary>What a process is known by: scheme, host and port.</summary>
    public static string AddressOf(Uri endpoint) => endpoint.GetLeftPart(UriPartial.Authority);
}
