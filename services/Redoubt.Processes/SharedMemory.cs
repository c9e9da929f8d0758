using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;

namespace Redoubt.Processes;

/// <summary>Asks the kernel for memory as PostgreSQL does for its shared memory.</summary>
public static partial class SharedMemory
{
    /// <summary>Begins the name of each <see cref="FolderOfCompute"/>.</summary>
    public const string ComputePrefix = "redoubt-";

    private const int ReadWrite = 3; // PROT_READ | PROT_WRITE
    private const int SharedAnonymous = 0x21; // MAP_SHARED | MAP_ANONYMOUS

    /// <summary>True when so many bytes can be mapped. Nothing of it is touched or kept.</summary>
    public static bool CanMap(long bytes)
    {
        nint address = Map(0, (nint)bytes, ReadWrite, SharedAnonymous, -1, 0);
        return address != -1 && Unmap(address, (nint)bytes) == 0;
    }

    /// <summary>The folder of POSIX shared memory, or <c>/tmp</c> on a system without one.</summary>
    public static string FolderOrTemp() => Directory.Exists("/dev/shm") ? "/dev/shm" : "/tmp";

    /// <summary>The folder of the memory that a compute with this absolute data folder shares with its PostgreSQL.</summary>
    public static string FolderOfCompute(string dataDir) =>
        Path.Combine(FolderOrTemp(), ComputePrefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(dataDir)))[..16]);

    [LibraryImport("libc", EntryPoint = "mmap", SetLastError = true)]
    private static partial nint Map(nint address, nint length, int protection, int flags, int file, long offset);

    [LibraryImport("libc", EntryPoint = "munmap", SetLastError = true)]
    private static partial int Unmap(nint address, nint length);
}
