using System.Net.Security;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Security.Authentication;
using System.Security.Cryptography;

namespace Redoubt.Gateway.Relay;

/// <summary>
/// Encrypts and decrypts with the OpenSSL connection of an established <see cref="SslStream"/>, without the stream's asynchronous
/// reads, buffers and locks (docs/decisions/0211). The stream still owns the connection, and is not used again. One thread only.
/// </summary>
internal sealed unsafe partial class TlsRecords
{
    /// <summary>The most plaintext in a record. Larger pieces would grow OpenSSL's memory buffers, which never shrink.</summary>
    public const int MaxPlaintext = 16 << 10;

    /// <summary>The most bytes that one <see cref="Encrypt"/> gives: a record, and a key update before it.</summary>
    public const int MaxEncrypted = MaxPlaintext + 1024;

    private const string Ssl = "libssl.so.3";
    private const string Crypto = "libcrypto.so.3";
    private const int Reading = 3; // SSL_READING, ssl.h

    private static readonly FieldInfo? Context =
        typeof(SslStream).GetField("_securityContext", BindingFlags.Instance | BindingFlags.NonPublic);

    private readonly SafeHandle _owner;
    private readonly nint _ssl;
    private readonly nint _input;
    private readonly nint _output;

    private TlsRecords(SafeHandle owner)
    {
        _owner = owner;
        _ssl = owner.DangerousGetHandle();
        _input = MemoryBefore(GetReadBio(_ssl));
        _output = MemoryBefore(GetWriteBio(_ssl));
        SetReadBio(_ssl, _input);
        SetWriteBio(_ssl, _output);
    }

    /// <summary>Whether bytes of <see cref="Feed"/> are unread. Without any, more follows only if the last buffer was filled.</summary>
    public bool HasInput => !_owner.IsClosed && BioPending(_input) > 0;

    /// <summary>Null if the runtime's internals are not as expected, and before TLS 1.3, where a peer could renegotiate.</summary>
    /// <param name="stream">Has delivered all that it has read, and holds no part of a record.</param>
    public static TlsRecords? TryTake(SslStream stream) =>
        stream.SslProtocol == SslProtocols.Tls13 && SafeEvpPKeyHandle.OpenSslVersion >> 28 == 3
        && Context?.GetValue(stream) is SafeHandle { IsClosed: false, IsInvalid: false } handle && handle.GetType().Name == "SafeSslHandle"
        && IsDrained(GetReadBio(handle.DangerousGetHandle())) && IsDrained(GetWriteBio(handle.DangerousGetHandle()))
            ? new TlsRecords(handle)
            : null;

    /// <summary>Takes received bytes, which need not be whole records.</summary>
    /// <returns>False: the connection has failed.</returns>
    public bool Feed(ReadOnlySpan<byte> encrypted)
    {
        fixed (byte* bytes = encrypted)
        {
            return !_owner.IsClosed && BioWrite(_input, bytes, encrypted.Length) == encrypted.Length;
        }
    }

    /// <summary>Decrypts at most one record.</summary>
    /// <returns>The number of bytes; 0: it needs more input; -1: the peer has closed, or the connection has failed.</returns>
    public int Decrypt(Span<byte> plaintext)
    {
        fixed (byte* bytes = plaintext)
        {
            // SSL_want is used, because SSL_get_error would need the thread's error queue cleared before every call.
            int count = _owner.IsClosed ? 0 : SslRead(_ssl, bytes, plaintext.Length);
            return count switch
            {
                > 0 => count,
                < 0 when SslWant(_ssl) == Reading => 0,
                _ => Failed(),
            };
        }
    }

    /// <summary>Encrypts 1 to <see cref="MaxPlaintext"/> bytes into a buffer of at least <see cref="MaxEncrypted"/>.</summary>
    /// <returns>The number of bytes; -1: the connection has failed.</returns>
    public int Encrypt(ReadOnlySpan<byte> plaintext, Span<byte> encrypted)
    {
        fixed (byte* source = plaintext, target = encrypted)
        {
            bool isWritten = !_owner.IsClosed && SslWrite(_ssl, source, plaintext.Length) == plaintext.Length;
            int count = isWritten ? BioRead(_output, target, encrypted.Length) : 0;
            return count > 0 && count < encrypted.Length ? count : Failed();
        }
    }

    /// <summary>Writes the closing alert into a buffer of at least <see cref="MaxEncrypted"/>.</summary>
    /// <returns>The number of bytes; 0: the connection has failed.</returns>
    public int Close(Span<byte> encrypted)
    {
        if (_owner.IsClosed)
        {
            return 0;
        }

        SetQuietShutdown(_ssl, 0);
        fixed (byte* target = encrypted)
        {
            return Math.Max(0, SslShutdown(_ssl) >= 0 ? BioRead(_output, target, encrypted.Length) : Failed());
        }
    }

    private static bool IsDrained(nint bio) => bio != 0 && BioPending(bio) == 0;

    /// <summary>
    /// Creates a memory BIO to replace the stream's BIO, which reads only what the stream lends it. The stream still refers to its own, so
    /// that stays chained behind the new one, unused, and is freed with the connection.
    /// </summary>
    private static nint MemoryBefore(nint bio)
    {
        nint memory = BioNew(MemoryMethod());
        if (memory == 0 || BioAddReference(bio) != 1)
        {
            throw new CryptographicException("OpenSSL has no memory for a buffer.");
        }

        return BioPush(memory, bio);
    }

    private static int Failed()
    {
        ClearErrors();
        return -1;
    }

    [LibraryImport(Ssl, EntryPoint = "SSL_get_rbio")]
    private static partial nint GetReadBio(nint ssl);

    [LibraryImport(Ssl, EntryPoint = "SSL_get_wbio")]
    private static partial nint GetWriteBio(nint ssl);

    [LibraryImport(Ssl, EntryPoint = "SSL_read")]
    private static partial int SslRead(nint ssl, byte* buffer, int length);

    [LibraryImport(Ssl, EntryPoint = "SSL_write")]
    private static partial int SslWrite(nint ssl, byte* buffer, int length);

    [LibraryImport(Ssl, EntryPoint = "SSL_want")]
    private static partial int SslWant(nint ssl);

    [LibraryImport(Ssl, EntryPoint = "SSL_set0_rbio")]
    private static partial void SetReadBio(nint ssl, nint bio);

    [LibraryImport(Ssl, EntryPoint = "SSL_set0_wbio")]
    private static partial void SetWriteBio(nint ssl, nint bio);

    [LibraryImport(Ssl, EntryPoint = "SSL_set_quiet_shutdown")]
    private static partial void SetQuietShutdown(nint ssl, int isQuiet);

    [LibraryImport(Ssl, EntryPoint = "SSL_shutdown")]
    private static partial int SslShutdown(nint ssl);

    [LibraryImport(Crypto, EntryPoint = "BIO_s_mem")]
    private static partial nint MemoryMethod();

    [LibraryImport(Crypto, EntryPoint = "BIO_new")]
    private static partial nint BioNew(nint method);

    [LibraryImport(Crypto, EntryPoint = "BIO_up_ref")]
    private static partial int BioAddReference(nint bio);

    [LibraryImport(Crypto, EntryPoint = "BIO_push")]
    private static partial nint BioPush(nint bio, nint next);

    [LibraryImport(Crypto, EntryPoint = "BIO_read")]
    private static partial int BioRead(nint bio, byte* buffer, int length);

    [LibraryImport(Crypto, EntryPoint = "BIO_write")]
    private static partial int BioWrite(nint bio, byte* buffer, int length);

    // The call only reads a length, so it needs no GC transition.
    [SuppressGCTransition]
    [LibraryImport(Crypto, EntryPoint = "BIO_ctrl_pending")]
    private static partial nuint BioPending(nint bio);

    [LibraryImport(Crypto, EntryPoint = "ERR_clear_error")]
    private static partial void ClearErrors();
}
