using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Scram;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Scram;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Parsing;

/// <summary>The exchange of RFC 7677, section 3, and damaged forms of it.</summary>
public sealed class ScramTests
{
    private const string Salt = "W22ZaJ0SNY7soEsUEjb6gQ==";
    private const string ServerNonce = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    private static readonly byte[] First = "n,,n=user,r=rOprNGfwEbeRWgbNEkqO"u8.ToArray();
    private static readonly byte[] Final =
        Encoding.ASCII.GetBytes($"c=biws,r=rOprNGfwEbeRWgbNEkqO{ServerNonce},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");

    private static readonly byte[] Salted =
        Rfc2898DeriveBytes.Pbkdf2("pencil", Convert.FromBase64String(Salt), 4096, HashAlgorithmName.SHA256, 32);
    private static readonly byte[] ClientKey = HMACSHA256.HashData(Salted, "Client Key"u8);
    private static readonly ScramVerifier Verifier =
        new(4096, Salt, SHA256.HashData(ClientKey), HMACSHA256.HashData(Salted, "Server Key"u8));

    [Fact]
    public void Proof_yields_the_client_key()
    {
        var server = new ScramServer(Verifier, null, ServerNonce);
        server.Begin(ScramVerifier.Mechanism, First);
        var (keys, serverFinal) = server.Finish(Final)!.Value;
        Assert.Equal(ClientKey, keys.ClientKey);
        Assert.Equal("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=", Encoding.ASCII.GetString(serverFinal));
    }

    [Fact]
    public void Proof_for_another_certificate_is_refused()
    {
        var server = new ScramServer(Verifier, [1], ServerNonce);
        var client = new ScramClient(new ScramKeys(ClientKey, Verifier), server.Mechanisms, [2]);
        byte[] final = client.Continue(server.Begin(client.Mechanism, client.First));
        Assert.Equal("28000", Assert.Throws<RefusedException>(() => server.Finish(final)).SqlState);
    }

    [Fact]
    public void Server_without_the_server_key_is_refused()
    {
        var server = new ScramServer(Verifier with { ServerKey = new byte[32] }, [1], ServerNonce);
        var client = new ScramClient(new ScramKeys(ClientKey, Verifier), server.Mechanisms, [1]);
        var (_, serverFinal) = server.Finish(client.Continue(server.Begin(client.Mechanism, client.First)))!.Value;
        Assert.Throws<RefusedException>(() => client.Finish(serverFinal));
    }

    [Theory]
    [InlineData("SHA256", false)]
    [InlineData("SHA512", false)]
    [InlineData("SHA384", true)]
    public void Binding_uses_the_hash_function_of_the_signature(string hash, bool pss)
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=test", key, new(hash), pss ? RSASignaturePadding.Pss : RSASignaturePadding.Pkcs1);
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        Assert.Equal(certificate.GetCertHash(new HashAlgorithmName(hash)), ChannelBinding.Of(certificate));
    }

    [Fact]
    public void Damaged_exchange_never_succeeds()
    {
        var fuzzer = new Fuzzer();
        byte[] initial = new MessageBuilder('p').Text(ScramVerifier.Mechanism).Int32(First.Length).Bytes(First).ToArray()[5..];
        for (int i = 0; i < Fuzzer.Rounds; i++)
        {
            try
            {
                var server = new ScramServer(Verifier, null, ServerNonce);
                var (mechanism, first) = ClientPrompt.ParseInitialResponse(i % 3 == 0 ? fuzzer.Mutate(initial) : initial);
                first = i % 3 == 1 ? fuzzer.Mutate(first) : first;
                byte[] final = i % 3 == 2 ? fuzzer.Mutate(Final) : Final;
                server.Begin(mechanism, first);
                if (server.Finish(final) is not null)
                {
                    // Base64 has several spellings of the same proof.
                    Assert.Equal(First, first);
                    Assert.Equal(Final[..^44], final[..(Final.Length - 44)]);
                    Assert.Equal(Convert.FromBase64String(Encoding.ASCII.GetString(Final[^44..])), ProofOf(final));
                }
            }
            catch (RefusedException)
            {
                // The only permitted exception.
            }
        }

        static byte[] ProofOf(byte[] final) => Convert.FromBase64String(Encoding.ASCII.GetString(final[(Final.Length - 44)..]));
    }
}
