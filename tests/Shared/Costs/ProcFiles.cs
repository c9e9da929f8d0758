using System.Runtime.InteropServices;
using System.Text;

namespace Redoubt.Shared;

/// <summary>Reads files of <c>/proc</c> without exceptions: processes end all the time, and a test may use up all descriptors.</summary>
internal static class ProcFiles
{
    private const int ReadOnlyCloseOnExec = 0x80000;

    /// <summary>The file's first 16 KiB; empty if it cannot be read.</summary>
    public static string Read(string path)
    {
        int file = Open(Encoding.UTF8.GetBytes(path + '\0'), ReadOnlyCloseOnExec);
        if (file < 0)
        {
            return "";
        }

        Span<byte> buffer = stackalloc byte[16384];
        nint length = ReadFile(file, ref buffer[0], buffer.Length);
        _ = Close(file);
        return length > 0 ? Encoding.UTF8.GetString(buffer[..(int)length]) : "";
    }

    [DllImport("libc", EntryPoint = "open")]
    private static extern int Open(byte[] path, int flags);

    [DllImport("libc", EntryPoint = "read")]
    private static extern nint ReadFile(int file, ref byte buffer, nint length);

    [DllImport("libc", EntryPoint = "close")]
    private static extern int Close(int file);
}
