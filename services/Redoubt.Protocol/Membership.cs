namespace Redoubt.Protocol;

/// <summary>Addresses of members. Quorums are counted by <see cref="Configurations.Quorum"/>.</summary>
public static class Membership
{
    /// <summary>What a process is known by: scheme, host and port.</summary>
    public static string AddressOf(Uri endpoint) => endpoint.GetLeftPart(UriPartial.Authority);
}
