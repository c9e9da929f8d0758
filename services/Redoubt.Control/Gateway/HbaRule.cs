namespace Redoubt.Control.Gateway;

/// <summary>A line of pg_hba.conf, for one role.</summary>
/// <param name="Type"><c>host</c>, <c>hostssl</c>, <c>hostnossl</c>, <c>hostgssenc</c> or <c>hostnogssenc</c>.</param>
/// <param name="Databases">Names, with <c>sameuser</c>, <c>samerole</c> and regular expressions resolved; null for <c>all</c>.</param>
/// <param name="Address">A network in CIDR notation, <c>all</c>, <c>samehost</c>, <c>samenet</c> or a host name.</param>
/// <param name="Method">The authentication method, such as <c>scram-sha-256</c>, <c>trust</c> or <c>reject</c>.</param>
public sealed record HbaRule(string Type, IReadOnlyList<string>? Databases, string Address, string Method)
{
    /// <summary>Whether it matches physical replication connections.</summary>
    public bool Replication { get; init; }

    /// <summary>Whether it demands a client certificate in addition to its method (<c>clientcert</c>).</summary>
    public bool ClientCertificate { get; init; }
}
