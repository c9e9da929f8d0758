using System.Security.Cryptography;
using System.Text;

namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>The server's side of one login by PLAIN (RFC 4616) or SCRAM (RFC 5802).</summary>
internal sealed class SaslServer(string mechanism, string user, string password)
{
    private const int Iterations = 4096;
    private readonly byte[] _salt = RandomNumberGenerator.GetBytes(16);
    private string? _exchanged;

    public bool IsLoggedIn { get; private set; }

    /// <summary>The answer to the client's next message; null refuses it.</summary>
    public string? Answer(string message)
    {
        if (mechanism == "PLAIN")
        {
            IsLoggedIn = message == $"\0{user}\0{password}";
            return IsLoggedIn ? "" : null;
        }

        if (_exchanged is null)
        {
            string[] parts = message.Split(',');
            string challenge = $"{parts[3]}server,s={Convert.ToBase64String(_salt)},i={Iterations}";
            _exchanged = $"{message["n,,".Length..]},{challenge}";
            return parts[2] == $"n={user}" ? challenge : null;
        }

        var hash = mechanism == "SCRAM-SHA-256" ? HashAlgorithmName.SHA256 : HashAlgorithmName.SHA512;
        byte[] Hmac(byte[] key, string text) => CryptographicOperations.HmacData(hash, key, Encoding.UTF8.GetBytes(text));
        string[] final = message.Split(",p=");
        string signed = $"{_exchanged},{final[0]}";
        byte[] salted = Rfc2898DeriveBytes.Pbkdf2(password, _salt, Iterations, hash, hash == HashAlgorithmName.SHA256 ? 32 : 64);
        byte[] clientKey = Hmac(salted, "Client Key");
        var proof = clientKey.Zip(Hmac(CryptographicOperations.HashData(hash, clientKey), signed), (a, b) => (byte)(a ^ b));
        IsLoggedIn = proof.SequenceEqual(Convert.FromBase64String(final[1]));
        return IsLoggedIn ? $"v={Convert.ToBase64String(Hmac(Hmac(salted, "Server Key"), signed))}" : null;
    }
}
