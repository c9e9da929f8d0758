using Redoubt.Processes;

namespace Redoubt.Storage.Disks;

/// <summary>Identifies a file or folder by inode and birth time, because an open file still takes writes after it is unlinked.</summary>
internal readonly record struct FileIdentity(ulong Inode, long Born)
{
    /// <summary>Null when the file system cannot tell; the default when nothing has the name.</summary>
    public static FileIdentity? Of(string path) => NativeFile.FindIdentity(path) is var (inode, born) ? new(inode, born) : null;

    public static bool IsMissing(string path) => Of(path) == default(FileIdentity);

    /// <summary>True when the name leads to nothing, or to another file. An I/O error proves neither.</summary>
    public bool IsGoneFrom(string path) => Of(path) is { } now && (now == default || now != this);
}
