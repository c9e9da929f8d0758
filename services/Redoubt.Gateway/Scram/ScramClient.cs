using System.Security.Cryptography;
using System.Text;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Scram;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Scram;

/// <summary>The client's side of one SCRAM-SHA-256 exchange, with a client key in place of the password.</summary>
internal sealed class ScramClient
{
    private readonly ScramKeys _keys;
    private readonly string _nonce = ScramVerifier.CreateNonce();
    private readonly string _header;
    private readonly byte[] _binding;
    private byte[]? _expectedFinal;

    /// <param name="keys">The keys that the gateway has learned in its own exchange with the real client.</param>
    /// <param name="binding">The channel binding data of the server's certificate; null when there is none.</param>
    public ScramClient(ScramKeys keys, IReadOnlyList<string> offered, byte[]? binding)
    {
        _keys = keys;
        (Mechanism, _header, _binding) = binding is not null && offered.Contains(ScramVerifier.MechanismWithBinding)
            ? (ScramVerifier.MechanismWithBinding, ChannelBinding.Header, binding)
            : (ScramVerifier.Mechanism, binding is null ? "n,," : "y,,", []);
    }

    public string Mechanism { get; }

    /// <summary>The client-first-message. PostgreSQL takes the user from the startup packet.</summary>
    public byte[] First => Encoding.Latin1.GetBytes($"{_header}n=,r={_nonce}");

    /// <summary>The SASLInitialResponse message, which carries <see cref="First"/>.</summary>
    public byte[] InitialResponse => new MessageBuilder('p').Text(Mechanism).Int32(First.Length).Bytes(First).ToArray();

    /// <summary>Answers the server-first-message.</summary>
    /// <exception cref="RefusedException">It is malformed, or belongs to another exchange.</exception>
    public byte[] Continue(ReadOnlySpan<byte> serverFirst)
    {
        string text = Encoding.Latin1.GetString(serverFirst);
        if (text.Split(',') is not [['r', '=', .. var nonce], ['s', '=', ..], ['i', '=', ..]]
            || !nonce.StartsWith(_nonce, StringComparison.Ordinal))
        {
            throw new RefusedException(SqlStates.ProtocolViolation, "PostgreSQL sent the gateway a malformed SCRAM message");
        }

        string withoutProof = $"c={Convert.ToBase64String([.. Encoding.Latin1.GetBytes(_header), .. _binding])},r={nonce}";
        string authMessage = $"n=,r={_nonce},{text},{withoutProof}";
        _expectedFinal = _keys.Verifier.Sign(authMessage);
        return Encoding.Latin1.GetBytes($"{withoutProof},p={Convert.ToBase64String(_keys.Verifier.Mask(_keys.ClientKey, authMessage))}");
    }

    /// <summary>Checks the server-final-message.</summary>
    /// <exception cref="RefusedException">The server does not have the role's verifier.</exception>
    public void Finish(ReadOnlySpan<byte> serverFinal)
    {
        if (_expectedFinal is null || !CryptographicOperations.FixedTimeEquals(serverFinal, _expectedFinal))
        {
            throw new RefusedException(SqlStates.ConnectionRejected, "the server behind the gateway sent an incorrect SCRAM signature");
        }
    }
}
