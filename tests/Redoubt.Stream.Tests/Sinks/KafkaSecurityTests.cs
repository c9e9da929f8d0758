using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Sinks;
using static Redoubt.Streaming.Tests.Sinks.SinkData;

namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>librdkafka's TLS and SASL, with the stream's secrets, against <see cref="KafkaFront"/>.</summary>
[Full]
public sealed class KafkaSecurityTests : IAsyncDisposable, ILogger
{
    private const string Password = "pä ss,w=örd'\"";

    private readonly string _secrets = Directory.CreateTempSubdirectory("redoubt-kafka").FullName;
    private readonly X509Certificate2 _authority = Certificate("CA", null);
    private readonly ConcurrentQueue<(LogLevel Level, string Text)> _log = new();
    private readonly KafkaFront _front = new();
    private readonly StreamDefinition _stream;

    public KafkaSecurityTests() => _stream = NewStream(_front.Address);

    public async ValueTask DisposeAsync()
    {
        await _front.DisposeAsync();
        _authority.Dispose();
        Directory.Delete(_secrets, recursive: true);
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _log.Enqueue((logLevel, formatter(state, exception)));

    [Fact]
    public async Task Broker_is_trusted_only_with_its_name_and_the_right_CA()
    {
        using var stranger = Certificate("CA", null);
        using var misnamed = Certificate("broker", _authority, "127.0.0.2");
        using var broker = Certificate("broker", _authority);
        _front.Tls = Serving(broker);

        await OnceAsync(tls: true).FailsAsync(StreamReasons.DestinationRefused, "certificate verify failed");
        Write("ca.crt", stranger.ExportCertificatePem());
        await OnceAsync(tls: true).FailsAsync(StreamReasons.DestinationRefused, "certificate verify failed");
        Write("ca.crt", "not a certificate");
        await OnceAsync(tls: true).FailsAsync(StreamReasons.DestinationRefused, "PEM");
        Write("ca.crt", $"{stranger.ExportCertificatePem()}\n{_authority.ExportCertificatePem()}");
        _front.Tls = Serving(misnamed);
        await OnceAsync(tls: true).FailsAsync(StreamReasons.DestinationRefused, "certificate verify failed");

        _front.Tls = Serving(broker);
        Assert.Equal("", await OnceAsync(tls: true));
        Assert.Equal("n=1", await OnceAsync(tls: true));
        Assert.InRange(_log.Count(line => line.Level >= LogLevel.Warning && line.Text.Contains("FAIL", StringComparison.Ordinal)), 0, 2);
        Assert.Contains(_log, line => line.Text.Contains("certificate verify failed", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Client_certificate_is_presented()
    {
        using var broker = Certificate("broker", _authority);
        using var client = Certificate("stream", _authority);
        using var key = client.GetECDsaPrivateKey()!;
        var seen = new ConcurrentBag<string?>();
        _front.Tls = Serving(broker);
        _front.Tls.ClientCertificateRequired = true;
        _front.Tls.RemoteCertificateValidationCallback = (_, certificate, _, _) =>
        {
            seen.Add(certificate?.Subject);
            return client.Equals(certificate);
        };
        Write("ca.crt", _authority.ExportCertificatePem());

        Write("tls.crt", client.ExportCertificatePem());
        await OnceAsync(tls: true).FailsAsync(StreamReasons.DestinationRefused, "'tls.key'");
        var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1);
        Write("tls.key", key.ExportEncryptedPkcs8PrivateKeyPem("secret", encryption));
        await OnceAsync(tls: true).FailsAsync(StreamReasons.DestinationRefused, "unencrypted");

        Write("tls.key", key.ExportPkcs8PrivateKeyPem());
        Assert.Equal("", await OnceAsync(tls: true));
        Assert.Equal(["CN=stream"], seen.Distinct());
    }

    /// <summary>.NET's server only hangs up. OpenSSL's sends an alert, which in TLS 1.3 comes after the handshake.</summary>
    [Theory]
    [InlineData("-tls1_2")]
    [InlineData("-tls1_3")]
    public async Task Client_certificate_that_the_server_rejects_is_named(string version)
    {
        using var broker = Certificate("broker", _authority);
        using var stranger = Certificate("CA", null);
        Write("ca.crt", _authority.ExportCertificatePem());
        Write("tls.crt", stranger.ExportCertificatePem());
        Write("tls.key", stranger.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        Write("server.pem", $"{broker.ExportCertificatePem()}\n{broker.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()}");
        string arguments = $"s_server {version} -accept 127.0.0.1:0 -cert server.pem -CAfile ca.crt -Verify 1 -verify_return_error";
        using var server = Process.Start(new ProcessStartInfo("openssl", arguments)
        {
            WorkingDirectory = _secrets,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        try
        {
            string? line;
            do
            {
                line = await Wait.ForAsync("OpenSSL to listen", server.StandardOutput.ReadLineAsync());
                Assert.NotNull(line);
            }
            while (!line.StartsWith("ACCEPT 127.0.0.1:", StringComparison.Ordinal));

            var stream = _stream with { Kafka = new KafkaTarget { Brokers = [line["ACCEPT ".Length..]], Tls = true } };
            await stream.Sink(_secrets).OnceAsync().FailsAsync(StreamReasons.DestinationRefused, "that the broker trusts");
        }
        finally
        {
            server.Kill();
        }
    }

    [Theory]
    [InlineData("PLAIN", true)]
    [InlineData("SCRAM-SHA-256", false)]
    [InlineData("SCRAM-SHA-512", true)]
    public async Task Login_uses_the_secrets_as_they_are_at_each_open(string mechanism, bool tls)
    {
        using var broker = Certificate("broker", _authority);
        _front.Tls = tls ? Serving(broker) : null;
        _front.Login = (mechanism, "stream", Password);
        Write("ca.crt", _authority.ExportCertificatePem());
        Write("username", "stream\n");

        await OnceAsync(tls, mechanism).FailsAsync(StreamReasons.DestinationRefused, "'password'");
        Write("password", Password + "-wrong");
        string refusal = await OnceAsync(tls, mechanism).FailsAsync(StreamReasons.DestinationRefused, "invalid credentials");
        Write("password", Password + "\n");
        await OnceAsync(tls, mechanism == "PLAIN" ? "SCRAM-SHA-256" : "PLAIN").FailsAsync(StreamReasons.DestinationRefused, "mechanism");

        Assert.Equal("", await OnceAsync(tls, mechanism));
        Assert.All(_log.Select(line => line.Text).Append(refusal), text => Assert.DoesNotContain(Password, text, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Listener_that_hangs_up_for_lack_of_TLS_or_SASL_gives_a_hint(bool tls)
    {
        using var broker = Certificate("broker", _authority);
        _front.Tls = tls ? Serving(broker) : null;
        _front.Login = ("PLAIN", "stream", Password);

        await OnceAsync(tls: false).FailsAsync(StreamReasons.DestinationUnavailable, "TLS and SASL settings");
    }

    private static SslServerAuthenticationOptions Serving(X509Certificate2 certificate) => new()
    {
        ServerCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true),
        CertificateChainPolicy = new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck },
    };

    private static X509Certificate2 Certificate(string name, X509Certificate2? issuer, string address = "127.0.0.1")
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(issuer is null ? $"CN={name} {Guid.NewGuid()}" : $"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(issuer is null, false, 0, critical: true));
        var now = DateTimeOffset.UtcNow;
        if (issuer is null)
        {
            return request.CreateSelfSigned(now.AddDays(-2), now.AddDays(2));
        }

        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Parse(address));
        request.CertificateExtensions.Add(names.Build());
        using var signed = request.Create(issuer, now.AddDays(-1), now.AddDays(1), RandomNumberGenerator.GetBytes(8));
        return signed.CopyWithPrivateKey(key);
    }

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(_secrets, name), text);

    private Task<string> OnceAsync(bool tls, string? mechanism = null) =>
        EventSinks.Create(_stream with { Kafka = _stream.Kafka! with { Tls = tls, SaslMechanism = mechanism } }, _secrets, this)
            .OnceAsync("n=1", (_stream.Topic(), "k", "1"));
}
