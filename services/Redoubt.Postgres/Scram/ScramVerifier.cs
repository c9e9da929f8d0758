using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Redoubt.Postgres.Scram;

/// <summary>A SCRAM verifier, which a server stores in place of a password (RFC 5802, section 3), with the shared computations.</summary>
internal sealed partial record ScramVerifier(int Iterations, string Salt, byte[] StoredKey, byte[] ServerKey)
{
    public const string Mechanism = "SCRAM-SHA-256";
    public const string MechanismWithBinding = "SCRAM-SHA-256-PLUS";
    public const int KeyBytes = SHA256.HashSizeInBytes;

    // SCRAM_SHA_256_DEFAULT_ITERATIONS, SCRAM_DEFAULT_SALT_LEN and SCRAM_RAW_NONCE_LEN, common/scram-common.h.
    private const int DefaultIterations = 4096;
    private const int SaltBytes = 16;
    private const int NonceBytes = 18;

    /// <summary>Reads <c>pg_authid.rolpassword</c>; null when it is no SCRAM verifier.</summary>
    public static ScramVerifier? Parse(string? text) =>
        text?.Split('$', ':') is [Mechanism, var count, var salt, var stored, var server]
        && int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out int iterations)
        && Decode(salt) is not null && Decode(stored) is { Length: KeyBytes } storedKey && Decode(server) is { Length: KeyBytes } serverKey
            ? new ScramVerifier(iterations, salt, storedKey, serverKey)
            : null;

    /// <summary>Whether the text has the form <c>SCRAM-SHA-256$iterations:salt$StoredKey:ServerKey</c>, and so is no password.</summary>
    public static bool IsOne(string text) => Pattern().IsMatch(text);

    /// <summary>The text for <c>pg_authid.rolpassword</c>, with a fresh salt.</summary>
    /// <param name="prepared">The password after SASLprep.</param>
    public static string Create(ReadOnlySpan<byte> prepared) =>
        Derive(prepared, RandomNumberGenerator.GetBytes(SaltBytes), DefaultIterations);

    /// <param name="prepared">The password after SASLprep.</param>
    public static bool Matches(string? text, ReadOnlySpan<byte> prepared) =>
        text is not null && IsOne(text) && Parse(text) is { Iterations: > 0 } stored
        && Derive(prepared, Decode(stored.Salt), stored.Iterations) == text;

    /// <summary>A verifier that no password matches, and whose salt is always the same for a role, as a real one's is.</summary>
    /// <param name="role">A name without a usable password.</param>
    /// <param name="seed">The same at all gateways of a cluster, and unknown to clients.</param>
    public static ScramVerifier Mock(string role, string seed) => new(
        DefaultIterations,
        Convert.ToBase64String(HMACSHA256.HashData(Encoding.UTF8.GetBytes(seed), Encoding.UTF8.GetBytes(role)), 0, SaltBytes),
        RandomNumberGenerator.GetBytes(KeyBytes),
        RandomNumberGenerator.GetBytes(KeyBytes));

    public static string CreateNonce() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(NonceBytes));

    /// <summary>Decodes base64; null when it is malformed.</summary>
    public static byte[]? Decode(string base64)
    {
        byte[] bytes = new byte[base64.Length];
        return Convert.TryFromBase64String(base64, bytes, out int length) ? bytes[..length] : null;
    }

    /// <summary>Whether a client key belongs to this verifier, in constant time.</summary>
    public bool Accepts(byte[] clientKey) => CryptographicOperations.FixedTimeEquals(SHA256.HashData(clientKey), StoredKey);

    /// <summary>XORs a value with the ClientSignature of an exchange. That turns a ClientKey into the ClientProof, and back.</summary>
    public byte[] Mask(byte[] keyOrProof, string authMessage)
    {
        byte[] result = HMACSHA256.HashData(StoredKey, Encoding.Latin1.GetBytes(authMessage));
        for (int i = 0; i < result.Length; i++)
        {
            result[i] ^= keyOrProof[i];
        }

        return result;
    }

    /// <summary>The server-final-message, whose ServerSignature proves to the client that the server has the verifier.</summary>
    public byte[] Sign(string authMessage) =>
        Encoding.Latin1.GetBytes("v=" + Convert.ToBase64String(HMACSHA256.HashData(ServerKey, Encoding.Latin1.GetBytes(authMessage))));

    private static string Derive(ReadOnlySpan<byte> prepared, ReadOnlySpan<byte> salt, int iterations)
    {
        byte[] salted = Rfc2898DeriveBytes.Pbkdf2(prepared, salt, iterations, HashAlgorithmName.SHA256, KeyBytes);
        string storedKey = Convert.ToBase64String(SHA256.HashData(HMACSHA256.HashData(salted, "Client Key"u8)));
        string serverKey = Convert.ToBase64String(HMACSHA256.HashData(salted, "Server Key"u8));
        return FormattableString.Invariant($"{Mechanism}${iterations}:{Convert.ToBase64String(salt)}${storedKey}:{serverKey}");
    }

    [GeneratedRegex(@"\ASCRAM-SHA-256\$(\d+):([A-Za-z0-9+/=]+)\$([A-Za-z0-9+/]{43}=):([A-Za-z0-9+/]{43}=)\z")]
    private static partial Regex Pattern();
}
