using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Redoubt.Control.Environments;
using Redoubt.Gateway.Scram;
using Redoubt.Protocol.Tls;

namespace Redoubt.Gateway.Startup;

/// <summary>Loads tls.crt and tls.key from a folder. Renewed files apply to the next handshake; unusable ones are ignored.</summary>
internal sealed class ServerCertificateFiles
{
    private const int RereadMs = 500;
    private readonly Lock _lock = new();
    private readonly string _folder;
    private (string Certificate, string Key) _text;
    private ServerCertificate? _current;
    private long _readAt;

    /// <exception cref="TlsFilesException">The files are missing, or do not belong together.</exception>
    public ServerCertificateFiles(string folder)
    {
        _folder = folder;
        Read();
        if (Problem is not null)
        {
            throw new TlsFilesException(Problem);
        }
    }

    /// <summary>Why the present files are not in use; null if they are.</summary>
    public string? Problem { get; private set; }

    /// <summary>Is called with each new <see cref="Problem"/>.</summary>
    public Action<string>? Report { get; set; }

    /// <summary>The certificate for a handshake that begins now.</summary>
    public ServerCertificate Current
    {
        get
        {
            lock (_lock)
            {
                if (Environment.TickCount64 - _readAt >= RereadMs)
                {
                    Read();
                }

                return _current!;
            }
        }
    }

    private void Read()
    {
        _readAt = Environment.TickCount64;
        try
        {
            string certificate = File.ReadAllText(Path.Combine(_folder, TlsIdentity.CertificateFile));
            string key = File.ReadAllText(Path.Combine(_folder, TlsIdentity.KeyFile));
            if ((certificate, key) != _text)
            {
                var own = X509Certificate2.CreateFromPem(certificate, key);
                var chain = new X509Certificate2Collection();
                chain.ImportFromPem(certificate);
                chain.RemoveAt(0);
                _current = new ServerCertificate(SslStreamCertificateContext.Create(own, chain, offline: true), ChannelBinding.Of(own));
                _text = (certificate, key);
            }

            Problem = null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException
            or NotSupportedException)
        {
            string problem = $"{Variables.ServerTlsDir}: {_folder} needs a tls.crt and its tls.key ({e.Message.TrimEnd('.')}).";
            if (problem != Problem)
            {
                Problem = problem;
                Report?.Invoke(problem);
            }
        }
    }
}
