using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Redoubt.Archive.Stores;

/// <summary>Creates HTTP clients for an object store. They have no connection limit, and can trust a private CA.</summary>
/// <param name="authorities">File with CA certificates, read at each handshake so that a renewed one needs no restart; null: none.</param>
/// <param name="variable">The environment variable that can name that file, for errors; null: there is none.</param>
internal sealed class StoreConnections(string? authorities, string? variable)
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";

    /// <summary>The client has no timeout: <see cref="StoreRequests"/> gives each request a deadline.</summary>
    public HttpClient CreateClient(Func<HttpMessageHandler, HttpMessageHandler>? wrap = null)
    {
        var sockets = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
            SslOptions = { RemoteCertificateValidationCallback = Validate },
        };
        return new HttpClient(wrap?.Invoke(sockets) ?? sockets) { Timeout = Timeout.InfiniteTimeSpan };
    }

    /// <exception cref="AuthenticationException">The certificate is refused. Returning false would give the user no reason.</exception>
    private bool Validate(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors == SslPolicyErrors.None)
        {
            return true;
        }

        if (certificate is not X509Certificate2 shown || chain is null)
        {
            throw new AuthenticationException("the store showed no certificate");
        }

        string which = $"the store's certificate ({shown.Subject}, issued by {shown.Issuer})";
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
        {
            throw new AuthenticationException(
                $"{which} is not for {(sender as SslStream)?.TargetHostName}; write one of its names into the endpoint");
        }

        if (DateTime.Now > shown.NotAfter || DateTime.Now < shown.NotBefore)
        {
            throw new AuthenticationException(
                $"{which} is valid from {shown.NotBefore.ToUniversalTime():u} to {shown.NotAfter.ToUniversalTime():u}; renew it");
        }

        return authorities is not null && IsSignedByAuthority(shown, chain) ? true : throw new AuthenticationException(
            $"{which} is not trusted{(authorities is null ? "" : $" by the system or by {authorities}")}; "
            + $"name its CA {(variable is null ? "" : $"with {variable}, ")}with ca=/FILE in the URL, or with objectStore.caSecretName");
    }

    private bool IsSignedByAuthority(X509Certificate2 shown, X509Chain sent)
    {
        using var chain = new X509Chain();
        var policy = chain.ChainPolicy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.RevocationMode = X509RevocationMode.NoCheck;
        policy.DisableCertificateDownloads = true;
        _ = policy.ApplicationPolicy.Add(new Oid(ServerAuthentication));
        policy.ExtraStore.AddRange(sent.ChainPolicy.ExtraStore);
        try
        {
            policy.CustomTrustStore.ImportFromPemFile(authorities!);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new AuthenticationException($"the CA certificates in {authorities} cannot be read: {e.Message}");
        }

        return chain.Build(shown);
    }
}
