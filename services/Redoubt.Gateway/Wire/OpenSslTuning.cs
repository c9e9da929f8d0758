using System.Runtime.InteropServices;

namespace Redoubt.Gateway.Wire;

/// <summary>
/// Makes idle TLS connections small. .NET has no options for that, so OpenSSL's callback for each new connection sets them
/// (CRYPTO_get_ex_new_index(3)). A connection frees its two record buffers while they are empty. It also issues nothing to resume
/// with, as in PostgreSQL: .NET shares one OpenSSL context among connections only if it believes that they may resume.
/// </summary>
internal static unsafe class OpenSslTuning
{
    private const int ConnectionClass = 0;     // CRYPTO_EX_INDEX_SSL, crypto.h
    private const int SetMode = 33;            // SSL_CTRL_MODE, ssl.h
    private const nint ReleaseBuffers = 0x10;  // SSL_MODE_RELEASE_BUFFERS, ssl.h
    private const ulong NoTicket = 0x4000;     // SSL_OP_NO_TICKET, ssl.h

    private static delegate* unmanaged<nint, int, nint, nint, nint> _control;
    private static delegate* unmanaged<nint, ulong, ulong> _setOptions;
    private static delegate* unmanaged<nint, nuint, int> _setTicketCount;
    private static delegate* unmanaged<nint, delegate* unmanaged<nint, int, int>, void> _setNotResumable;

    /// <summary>Whether new connections are tuned. Without OpenSSL 3 they are not.</summary>
    public static bool IsInForce { get; private set; }

    /// <summary>Call it once, before the first handshake.</summary>
    public static void Apply()
    {
        if (NativeLibrary.TryLoad("libssl.so.3", out nint library)
            && NativeLibrary.TryGetExport(library, "SSL_ctrl", out nint control)
            && NativeLibrary.TryGetExport(library, "SSL_set_options", out nint setOptions)
            && NativeLibrary.TryGetExport(library, "SSL_set_num_tickets", out nint setTicketCount)
            && NativeLibrary.TryGetExport(library, "SSL_set_not_resumable_session_callback", out nint setNotResumable)
            && NativeLibrary.TryGetExport(library, "CRYPTO_get_ex_new_index", out nint register))
        {
            _control = (delegate* unmanaged<nint, int, nint, nint, nint>)control;
            _setOptions = (delegate* unmanaged<nint, ulong, ulong>)setOptions;
            _setTicketCount = (delegate* unmanaged<nint, nuint, int>)setTicketCount;
            _setNotResumable = (delegate* unmanaged<nint, delegate* unmanaged<nint, int, int>, void>)setNotResumable;
            delegate* unmanaged<nint, nint, nint, int, nint, nint, void> created = &OnNewConnection;
            var newIndex = (delegate* unmanaged<int, nint, nint, nint, nint, nint, int>)register;
            IsInForce = newIndex(ConnectionClass, 0, 0, (nint)created, 0, 0) >= 0;
        }
    }

    [UnmanagedCallersOnly]
    private static void OnNewConnection(nint connection, nint item, nint data, int index, nint number, nint argument)
    {
        _ = _control(connection, SetMode, ReleaseBuffers, 0);
        _ = _setOptions(connection, NoTicket);
        _ = _setTicketCount(connection, 0);
        _setNotResumable(connection, &IsNotResumable);
    }

    [UnmanagedCallersOnly]
    private static int IsNotResumable(nint connection, int isForwardSecure) => 1;
}
