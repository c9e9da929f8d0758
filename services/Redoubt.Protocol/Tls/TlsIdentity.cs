using System.Net;
using System.Net.Http;
using System.Net.Security;
using System.Net.Sockets;

namespace Redoubt.Protocol.Tls;

/// <summary>
/// A process's TLS identity: a folder with <c>tls.crt</c>, <c>tls.key</c> and <c>ca.crt</c>, as in a Kubernetes Secret. The files are looked at when a connection
/// is made, so that renewed ones are in force for the next one, and those that are open go on. Files that cannot be used leave the last good ones in force.
/// </summary>
public sealed class TlsIdentity
{
    public const string CertificateFile = "tls.crt";
    public const string KeyFile = "tls.key";
    public const string AuthoritiesFile = "ca.crt";
    private const int LookAgainMs = 500;
    private readonly string _volume;
    private readonly bool _orItsRoot;
    private readonly Lock _lock = new();
    private (string Certificate, string Key, string Authorities) _read;
    private TlsCredentials _current;
    private long _lookedAt;

    private TlsIdentity(string folder, string volume, bool orItsRoot, (string, string, string) read)
    {
        Folder = folder;
        _volume = volume;
        _orItsRoot = orItsRoot;
        _read = read;
        _current = Make(read);
        _lookedAt = Environment.TickCount64;
    }

    /// <summary>Where the files are.</summary>
    public string Folder { get; }

    /// <summary>Why the files are not in force as they are now; null: they are.</summary>
    public string? Problem { get; private set; }

    /// <summary>Gets <see cref="Problem"/> once for each change of the files.</summary>
    public Action<string>? Tell { get; set; }

    /// <summary>What holds for a connection that is made now.</summary>
    public TlsCredentials Current
    {
        get
        {
            lock (_lock)
            {
                if (Environment.TickCount64 - _lookedAt >= LookAgainMs)
                {
                    _lookedAt = Environment.TickCount64;
                    LookAgain();
                }

                return _current;
            }
        }
    }

    /// <summary>Reads a folder's files.</summary>
    /// <param name="folder">With tls.crt, tls.key and ca.crt.</param>
    /// <param name="volume">The volume that the process belongs to: a cluster's or a branch's.</param>
    /// <exception cref="TlsFilesException">They are missing, do not fit together, or are for another volume.</exception>
    public static TlsIdentity Open(string folder, string volume) => new(folder, volume, orItsRoot: false, Read(folder));

    /// <summary>
    /// As <see cref="Open"/>, for a client of a volume that may be a branch: the certificate is the volume's or its root's. Only storage
    /// knows which root a branch has, so a certificate of another cluster fails at the first connection and not here.
    /// </summary>
    /// <exception cref="TlsFilesException">The files are missing, do not fit together, or are for another branch.</exception>
    public static TlsIdentity OpenForVolumeOrRoot(string folder, string volume) => new(folder, volume, orItsRoot: true, Read(folder));

    /// <summary>Makes connections of HTTP to <c>https</c> addresses ones of this identity.</summary>
    /// <param name="handler">Which makes them.</param>
    /// <param name="identity">Null: the addresses are <c>http</c>, and nothing changes.</param>
    public static SocketsHttpHandler Use(SocketsHttpHandler handler, TlsIdentity? identity)
    {
        if (identity is not null)
        {
            handler.ConnectCallback = identity.ConnectAsync;
        }

        return handler;
    }

    private ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation) => Current.ConnectAsync(context, cancellation);

    private void LookAgain()
    {
        var read = _read;
        try
        {
            read = Read(Folder);
            if (read != _read)
            {
                _current = Make(read);
                Problem = null;
            }
        }
        catch (TlsFilesException e)
        {
            // Certificate and key may just be changing places with their successors: the next look tells.
            if (Problem is null || read != _read)
            {
                Problem = e.Message;
                Tell?.Invoke(e.Message);
            }
        }

        _read = read;
    }

    private TlsCredentials Make((string Certificate, string Key, string Authorities) read)
    {
        try
        {
            return TlsCredentials.FromPem(_volume, read.Certificate, read.Key, read.Authorities, _orItsRoot);
        }
        catch (TlsFilesException e)
        {
            throw new TlsFilesException($"{Folder}: {e.Message}");
        }
    }

    private static (string Certificate, string Key, string Authorities) Read(string folder)
    {
        try
        {
            return (
                File.ReadAllText(Path.Combine(folder, CertificateFile)),
                File.ReadAllText(Path.Combine(folder, KeyFile)),
                File.ReadAllText(Path.Combine(folder, AuthoritiesFile)));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new TlsFilesException($"{folder} lacks a file that can be read ({e.Message}); tls.crt, tls.key and ca.crt are needed");
        }
    }
}
