using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Redoubt.Processes;

/// <summary>Hides files from the other users of the machine, as PostgreSQL does with its data directory.</summary>
public static partial class PrivateFiles
{
    public const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const uint GroupAndOthers = 0b000_111_111, SameOwner = uint.MaxValue;

    /// <summary>Makes everything that this process and its children create from now on accessible only to its owner.</summary>
    public static void SetUmask() => _ = Umask(GroupAndOthers);

    /// <summary>Creates a folder and its missing parents, each with the permissions that <see cref="Close"/> sets.</summary>
    public static string CreateFolder(string folder, OsAccount? passing = null)
    {
        if (!Directory.Exists(folder))
        {
            _ = CreateFolder(Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder)))!, passing);
            _ = Directory.CreateDirectory(folder, OwnerOnly);
            Close(folder, passing);
        }

        return folder;
    }

    /// <summary>Creates a folder that belongs to an account, and missing parents that the account can pass through.</summary>
    public static void CreateFolderOf(string folder, OsAccount owner)
    {
        _ = CreateFolder(Path.GetDirectoryName(folder)!, owner);
        _ = Directory.CreateDirectory(folder, OwnerOnly);
        NativeFile.ChangeOwner(folder, owner);
    }

    /// <summary>Closes a folder, and so all that is in it, to other users.</summary>
    /// <param name="passing">PostgreSQL's account. Under root it is another one, whose group may pass through to its own files.</param>
    public static void Close(string folder, OsAccount? passing = null)
    {
        bool isPassed = passing is { MustChange: true };
        if (isPassed && Chown(folder, SameOwner, passing!.Gid) != 0)
        {
            throw new IOException($"cannot chown '{folder}': {new Win32Exception(Marshal.GetLastPInvokeError()).Message}");
        }

        File.SetUnixFileMode(folder, isPassed ? OwnerOnly | UnixFileMode.GroupExecute : OwnerOnly);
    }

    [LibraryImport("libc", EntryPoint = "umask")]
    private static partial uint Umask(uint mask);

    [LibraryImport("libc", EntryPoint = "chown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Chown(string path, uint uid, uint gid);
}
