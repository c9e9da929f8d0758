using System.Runtime.InteropServices;

namespace Redoubt.Gateway.Wire;

/// <summary>
/// Has OpenSSL free a connection's two record buffers, 33 KB together, while they are empty. .NET has no option for that, so OpenSSL's
/// callback for each new context sets the mode (CRYPTO_get_ex_new_index(3), SSL_CTX_set_mode(3)).
/// </summary>
internal static unsafe class OpenSslBuffers
{
    private const int ContextClass = 1;        // CRYPTO_EX_INDEX_SSL_CTX, crypto.h
    private const int SetMode = 33;            // SSL_CTRL_MODE, ssl.h
    private const nint ReleaseBuffers = 0x10;  // SSL_MODE_RELEASE_BUFFERS, ssl.h

    private static delegate* unmanaged<nint, int, nint, nint, nint> _control;

    /// <summary>Call it before the first handshake. Without OpenSSL 3, connections keep their buffers.</summary>
    public static void ReleaseWhenIdle()
    {
        if (NativeLibrary.TryLoad("libssl.so.3", out nint library) && NativeLibrary.TryGetExport(library, "SSL_CTX_ctrl", out nint control)
            && NativeLibrary.TryGetExport(library, "CRYPTO_get_ex_new_index", out nint register))
        {
            _control = (delegate* unmanaged<nint, int, nint, nint, nint>)control;
            delegate* unmanaged<nint, nint, nint, int, nint, nint, void> created = &OnNewContext;
            _ = ((delegate* unmanaged<int, nint, nint, nint, nint, nint, int>)register)(ContextClass, 0, 0, (nint)created, 0, 0);
        }
    }

    [UnmanagedCallersOnly]
    private static void OnNewContext(nint context, nint item, nint data, int index, nint number, nint argument) =>
        _ = _control(context, SetMode, ReleaseBuffers, 0);
}
