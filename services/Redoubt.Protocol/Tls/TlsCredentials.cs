using System.Net.Http;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Redoubt.Protocol.Sockets;

namespace Redoubt.Protocol.Tls;

/// <summary>What a process shows in a TLS handshake and whom it believes: certificate, key and authorities as they were when they were read.</summary>
/// <remarks>Who is who is the volume in the certificate (<see cref="VolumeUri"/>), not a host name: processes move between machines. TLS 1.3 only, and no
/// session is resumed: a connection lasts, and every new one is judged by what holds then.</remarks>
public sealed class TlsCredentials
{
    private readonly SslStreamCertificateContext _context;
    private readonly X509Certificate2Collection _authorities;

    private TlsCredentials(CertifiedIdentity identity, SslStreamCertificateContext context, X509Certificate2Collection authorities)
    {
        Identity = identity;
        _context = context;
        _authorities = authorities;
        NotAfter = new DateTimeOffset(context.TargetCertificate.NotAfter.ToUniversalTime(), TimeSpan.Zero);
    }

    /// <summary>Whose the certificate is. Peers must present the certificate of its <see cref="CertifiedIdentity.Root"/>.</summary>
    public CertifiedIdentity Identity { get; }

    /// <summary>When the certificate ends.</summary>
    public DateTimeOffset NotAfter { get; }

    /// <summary>Makes them of PEM text.</summary>
    /// <param name="volume">The volume that the process belongs to: a cluster's or a branch's.</param>
    /// <param name="certificate">The process's, and those of authorities between it and a trusted one.</param>
    /// <param name="key">Of that certificate.</param>
    /// <param name="authorities">Trusted ones.</param>
    /// <param name="orItsRoot">Any cluster's certificate is taken for that of the volume's root.</param>
    /// <exception cref="TlsFilesException">They do not fit together, or are for another volume.</exception>
    public static TlsCredentials FromPem(string volume, string certificate, string key, string authorities, bool orItsRoot = false)
    {
        try
        {
            // An ephemeral key serves on Linux: nothing is written anywhere.
            var mine = X509Certificate2.CreateFromPem(certificate, key);
            var between = new X509Certificate2Collection();
            between.ImportFromPem(certificate);
            between.RemoveAt(0);
            var trusted = new X509Certificate2Collection();
            trusted.ImportFromPem(authorities);
            if (trusted.Count == 0)
            {
                throw new TlsFilesException("there is no CA certificate in ca.crt");
            }

            var identity = CertifiedIdentity.Of(mine);
            return identity is not null && (IsSame(identity.Volume, volume) || (orItsRoot && identity.Branch is null))
                ? new TlsCredentials(identity, SslStreamCertificateContext.Create(mine, between, offline: true), trusted)
                : throw new TlsFilesException("the certificate " + OtherVolume(identity, $"volume {volume}"));
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new TlsFilesException($"certificate and key cannot be read, or do not belong together: {e.Message}");
        }
    }

    /// <summary>Whether one of the trusted authorities has signed a message (<see cref="CertificateAuthority.Sign"/>).</summary>
    public bool IsSignedByAuthority(byte[] message, byte[] signature) => _authorities.Any(authority =>
    {
        using var key = authority.GetECDsaPublicKey();
        return key?.VerifyData(message, signature, HashAlgorithmName.SHA256) == true;
    });

    /// <summary>For the side that was connected to.</summary>
    /// <param name="refused">Gets why a peer is refused, for people.</param>
    /// <param name="admitsBranches">True: also the cluster's branches. Check each request against the peer's <see cref="CertifiedIdentity"/>.</param>
    public SslServerAuthenticationOptions ForServer(Action<string> refused, bool admitsBranches = false) =>
        ForServer(refused, peer => IsOfRoot(peer) && (peer.Branch is null || admitsBranches));

    private SslServerAuthenticationOptions ForServer(Action<string> refused, Func<CertifiedIdentity, bool> admits) => new()
    {
        ServerCertificateContext = _context,
        ClientCertificateRequired = true,
        EnabledSslProtocols = SslProtocols.Tls13,
        AllowTlsResume = false,
        AllowRenegotiation = false,
        CertificateChainPolicy = Policy(),
        RemoteCertificateValidationCallback = (_, certificate, chain, errors) => Believes(certificate, chain, errors, admits, refused),
    };

    /// <summary>The handshake of the side that was connected to; see <see cref="ForServer(Action{string}, bool)"/>.</summary>
    /// <exception cref="AuthenticationException">The peer is refused, or speaks no TLS.</exception>
    public Task AuthenticateAsServerAsync(SslStream stream, bool admitsBranches = false, CancellationToken cancellation = default)
    {
        string? why = null;
        return Explain(stream.AuthenticateAsServerAsync(ForServer(w => why = w, admitsBranches), cancellation), () => why);
    }

    /// <summary>The handshake of a storage node, which admits branches, with the credentials for the client's server name.</summary>
    /// <exception cref="AuthenticationException">The peer is refused, or speaks no TLS.</exception>
    internal static Task AuthenticateByNameAsync(SslStream stream, Func<string, TlsCredentials> select)
    {
        string? why = null;
        var handshake = stream.AuthenticateAsServerAsync(
            (_, hello, _, _) => ValueTask.FromResult(select(hello.ServerName).ForServer(w => why = w, admitsBranches: true)), state: null);
        return Explain(handshake, () => why);
    }

    /// <summary>A gateway's handshake with an agent of its cluster or of a branch, also after a major upgrade.</summary>
    /// <exception cref="AuthenticationException">The peer is refused, or speaks no TLS.</exception>
    /// <param name="select">Gives the credentials for the agent's server name, which is its gateway volume.</param>
    internal static Task AuthenticateAgentByNameAsync(SslStream stream, Func<string, TlsCredentials> select, CancellationToken cancellation)
    {
        string? why = null;
        var handshake = stream.AuthenticateAsServerAsync(
            (_, hello, _, _) => ValueTask.FromResult(OptionsOf(select(hello.ServerName))), state: null, cancellation);
        return Explain(handshake, () => why);

        SslServerAuthenticationOptions OptionsOf(TlsCredentials own) =>
            own.ForServer(w => why = w, peer => IsSame(peer.GatewayVolume ?? peer.Root, own.Identity.Root));
    }

    /// <summary>The agent's side of <see cref="AuthenticateAgentByNameAsync"/>.</summary>
    /// <exception cref="AuthenticationException">The peer is refused, or speaks no TLS.</exception>
    public Task AuthenticateGatewayAsync(SslStream stream, CancellationToken cancellation) =>
        AuthenticateAsClientAsync(stream, null, Identity.GatewayVolume ?? Identity.Root, cancellation);

    /// <summary>The handshake of the side that connects.</summary>
    /// <param name="stream">Connected.</param>
    /// <param name="protocols">Application protocols to offer; none for raw streams.</param>
    /// <param name="cancellation">Ends it.</param>
    /// <exception cref="AuthenticationException">The peer is refused, or speaks no TLS.</exception>
    public Task AuthenticateAsClientAsync(SslStream stream, List<SslApplicationProtocol>? protocols = null, CancellationToken cancellation = default) =>
        AuthenticateAsClientAsync(stream, protocols, Identity.Root, cancellation);

    private Task AuthenticateAsClientAsync(SslStream stream, List<SslApplicationProtocol>? protocols, string volume, CancellationToken cancellation)
    {
        if (DateTimeOffset.UtcNow > NotAfter)
        {
            throw new AuthenticationException($"the certificate of this process has expired at {NotAfter:u}; renew it");
        }

        string? why = null;
        var options = new SslClientAuthenticationOptions
        {
            // A storage node chooses its tenant by the name. The certificate is not checked against it.
            TargetHost = Guid.TryParseExact(volume, "D", out _) ? volume : "redoubt",
            ApplicationProtocols = protocols,
            ClientCertificateContext = _context,
            EnabledSslProtocols = SslProtocols.Tls13,
            AllowTlsResume = false,
            AllowRenegotiation = false,
            CertificateChainPolicy = Policy(),
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                Believes(certificate, chain, errors, peer => peer.Branch is null && IsSame(peer.Root, volume), w => why = w),
        };
        return Explain(stream.AuthenticateAsClientAsync(options, cancellation), () => why);
    }

    /// <summary>Makes the connections of an HTTP handler ones of these credentials (<c>SocketsHttpHandler.ConnectCallback</c>).</summary>
    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, cancellation).ConfigureAwait(false);
            TcpLiveness.Apply(socket);
            var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
            return await stream.SetUpAsync(
                () => AuthenticateAsClientAsync(stream, [SslApplicationProtocol.Http2], cancellation)).ConfigureAwait(false);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static async Task Explain(Task handshake, Func<string?> why)
    {
        try
        {
            await handshake.ConfigureAwait(false);
        }
        catch (AuthenticationException e) when (why() is { } sentence)
        {
            throw new AuthenticationException(sentence, e);
        }
    }

    private bool Believes(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors, Func<CertifiedIdentity, bool> admits, Action<string> refused)
    {
        if (Judge(certificate as X509Certificate2, chain, errors, admits) is not { } why)
        {
            return true;
        }

        refused(why);
        return false;
    }

    /// <summary>Why a peer is not believed; null: it is.</summary>
    private string? Judge(X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors, Func<CertifiedIdentity, bool> admits)
    {
        if (certificate is null)
        {
            return "it presents no certificate";
        }

        if ((errors & SslPolicyErrors.RemoteCertificateChainErrors) != 0)
        {
            var status = (chain?.ChainStatus ?? []).Aggregate(X509ChainStatusFlags.NoError, (all, one) => all | one.Status);
            return (status & (X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.NotSignatureValid)) != 0
                ? "its certificate is not signed by a CA that this process trusts"
                : (status & X509ChainStatusFlags.NotTimeValid) != 0 ? $"its certificate is valid from {certificate.NotBefore:u} to {certificate.NotAfter:u} only"
                : (status & X509ChainStatusFlags.NotValidForUsage) != 0 ? "its certificate is not for this end of a connection"
                : $"its certificate is not valid ({status})";
        }

        var peer = CertifiedIdentity.Of(certificate);
        return peer is not null && admits(peer)
            ? null
            : "its certificate " + OtherVolume(peer, Identity.ToString());
    }

    private bool IsOfRoot(CertifiedIdentity peer) => IsSame(peer.Root, Identity.Root);

    private static bool IsSame(string volume, string other) => string.Equals(volume, other, StringComparison.OrdinalIgnoreCase);

    private static string OtherVolume(CertifiedIdentity? its, string ours) => $"is for {its?.ToString() ?? "no volume"}, this process belongs to {ours}";

    /// <summary>Nothing but the authorities in the file is trusted, and nothing is asked for elsewhere: a stranger's certificate may name any address.</summary>
    private X509ChainPolicy Policy()
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(_authorities);
        return policy;
    }
}
