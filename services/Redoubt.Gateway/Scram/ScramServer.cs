using System.Security.Cryptography;
using System.Text;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Scram;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Scram;

/// <summary>The server's side of one SCRAM-SHA-256 exchange (RFC 5802, RFC 7677), with the errors of libpq/auth-scram.c.</summary>
/// <param name="verifier">The role's verifier, or a mock one that no password fits.</param>
/// <param name="binding">The channel binding data; null when the connection has none.</param>
/// <param name="serverNonce">The server's part of the nonce: printable characters without a comma.</param>
internal sealed class ScramServer(ScramVerifier verifier, byte[]? binding, string serverNonce)
{
    private byte[] _expectedBinding = [];
    private string _nonce = "";
    private string _firstMessages = "";

    /// <summary>The mechanisms to offer, the preferred one first.</summary>
    public IReadOnlyList<string> Mechanisms { get; } =
        binding is null ? [ScramVerifier.Mechanism] : [ScramVerifier.MechanismWithBinding, ScramVerifier.Mechanism];

    /// <summary>Answers the client-first-message.</summary>
    /// <exception cref="RefusedException">It is malformed, or does not fit the mechanism.</exception>
    public byte[] Begin(string mechanism, ReadOnlySpan<byte> clientFirst)
    {
        if (!Mechanisms.Contains(mechanism))
        {
            throw new RefusedException(SqlStates.ProtocolViolation, "client selected an invalid SASL authentication mechanism");
        }

        if (Decode(clientFirst).Split(',', 3) is not [var flag, var identity, var bare])
        {
            throw Malformed();
        }

        bool bound = mechanism == ScramVerifier.MechanismWithBinding;
        if (bound ? flag + ",," != ChannelBinding.Header : flag is not ("n" or "y"))
        {
            throw Malformed();
        }

        // The flag "y" says that the client could bind but was not offered that. The server did offer it, so this is a downgrade attack.
        if (flag == "y" && binding is not null)
        {
            throw new RefusedException(SqlStates.InvalidAuthorization, "SCRAM channel binding negotiation error");
        }

        if (identity.StartsWith("a=", StringComparison.Ordinal) || bare.StartsWith("m=", StringComparison.Ordinal))
        {
            throw new RefusedException(SqlStates.FeatureNotSupported, "SCRAM authorization identities and extensions are not supported");
        }

        if (identity.Length > 0 || bare.Split(',') is not [['n', '=', ..], ['r', '=', .. var nonce], .. var extensions]
            || nonce.AsSpan().ContainsAnyExceptInRange('!', '~') || !extensions.All(IsAttribute))
        {
            throw Malformed();
        }

        _expectedBinding = [.. Encoding.Latin1.GetBytes(flag + ",,"), .. bound ? binding! : []];
        _nonce = nonce + serverNonce;
        string serverFirst = $"r={_nonce},s={verifier.Salt},i={verifier.Iterations}";
        _firstMessages = $"{bare},{serverFirst}";
        return Encoding.Latin1.GetBytes(serverFirst);
    }

    /// <summary>Checks the client-final-message.</summary>
    /// <returns>The keys and the server-final-message; null when the password is wrong.</returns>
    /// <exception cref="RefusedException">It is malformed, or belongs to another exchange or channel.</exception>
    public (ScramKeys Keys, byte[] ServerFinal)? Finish(ReadOnlySpan<byte> clientFinal)
    {
        string text = Decode(clientFinal);
        if (text.Split(',') is not [['c', '=', .. var channel], ['r', '=', .. var nonce], .. var extensions, ['p', '=', .. var encoded]]
            || !extensions.All(IsAttribute) || ScramVerifier.Decode(encoded) is not { Length: ScramVerifier.KeyBytes } proof)
        {
            throw Malformed();
        }

        if (!CryptographicOperations.FixedTimeEquals(ScramVerifier.Decode(channel), _expectedBinding))
        {
            throw new RefusedException(SqlStates.InvalidAuthorization, "SCRAM channel binding check failed");
        }

        if (nonce != _nonce)
        {
            throw new RefusedException(SqlStates.ProtocolViolation, "invalid SCRAM response: the nonce does not match");
        }

        string authMessage = $"{_firstMessages},{text[..text.LastIndexOf(',')]}";
        byte[] clientKey = verifier.Mask(proof, authMessage);
        return verifier.Accepts(clientKey) ? (new ScramKeys(clientKey, verifier), verifier.Sign(authMessage)) : null;
    }

    private static string Decode(ReadOnlySpan<byte> message) =>
        message.Contains((byte)0) ? throw Malformed() : Encoding.Latin1.GetString(message);

    private static bool IsAttribute(string text) => text is [var name, '=', ..] && char.IsAsciiLetter(name);

    private static RefusedException Malformed() => new(SqlStates.ProtocolViolation, "malformed SCRAM message");
}
