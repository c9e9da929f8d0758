using System.Globalization;
using System.Text;

namespace Redoubt.Control.Replicas;

/// <summary>
/// An order of the operator to an agent: <c>POST /orders/ACTION?turn=N</c> on the status port, with a signature of the
/// cluster's CA in <see cref="SignatureHeader"/>. Only the operator has that key. The signature covers the agent's nonce, so it is
/// worthless for any other process.
/// </summary>
/// <param name="Action">
/// <see cref="Prepare"/> or <see cref="Promote"/> for a replica, <see cref="Sleep"/> or <see cref="Wake"/> for a primary.
/// </param>
/// <param name="Turn">The number that the replica has among the cluster's primaries; 0 with every action but <see cref="Promote"/>.</param>
public sealed record AgentOrder(string Action, long Turn = 0)
{
    /// <summary>Write dirty pages now, so that a promotion that follows is short.</summary>
    public const string Prepare = "prepare";

    public const string Promote = "promote";

    /// <summary>Sleep now, without waiting for the idle time. The request lapses after 10 s; the status says what prevents it.</summary>
    public const string Sleep = "sleep";

    /// <summary>Start PostgreSQL if the primary sleeps.</summary>
    public const string Wake = "wake";

    /// <summary>The HTTP header with the signature, in Base64.</summary>
    public const string SignatureHeader = "Redoubt-Signature";

    /// <summary>Path and query of the request.</summary>
    public string Path => string.Create(CultureInfo.InvariantCulture, $"/orders/{Action}?turn={Turn}");

    /// <summary>The bytes that are signed. They begin with text, so they are no DER structure that the CA signs otherwise.</summary>
    /// <param name="nonce">From the agent's status.</param>
    public byte[] SignedBytes(string nonce) => Encoding.UTF8.GetBytes($"redoubt order 1\n{nonce}\n{Path}");
}
