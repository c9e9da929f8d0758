namespace Redoubt.Storage.Disks;

/// <summary>The file system under a segment's promises: log files and the segment file. Production's is <see cref="RealDisk"/>; the simulator's loses what
/// was not made durable. Whatever fails throws <see cref="IOException"/>.</summary>
internal interface IDisk
{
    void CreateFolder(string path);

    bool FolderExists(string path);

    bool FileExists(string path);

    /// <summary>Null: this disk is not the operating system's, or cannot tell.</summary>
    FileIdentity? Identify(string path) => null;

    /// <summary>Paths of a folder's files whose names end so, in ordinal order.</summary>
    IReadOnlyList<string> Files(string folder, string ending);

    /// <summary>Opens a file to read and write.</summary>
    /// <param name="path">The file.</param>
    /// <param name="create">Makes it, or empties one that is there.</param>
    IDiskFile Open(string path, bool create);

    /// <summary>Opens a file for writes that are durable when they return; places and lengths are multiples of a sector. Null: not to be had.</summary>
    IDiskFile? OpenDirect(string path);

    /// <summary>Announces a new file of a size in bytes: a disk that holds space in reserve releases what the file lacks.</summary>
    void ExpectFile(long bytes)
    {
    }

    byte[] ReadAll(string path);

    /// <summary>Writes a whole file, not durably.</summary>
    void WriteAll(string path, byte[] bytes);

    /// <summary>Renames a file over another, or a folder; durable after <see cref="SyncFolder"/>.</summary>
    void Move(string from, string to);

    /// <summary>Removes a file, if it is there.</summary>
    void Delete(string path);

    /// <summary>Makes the names in a folder durable.</summary>
    void SyncFolder(string path);

    /// <summary>Does something while the caller goes on.</summary>
    Task<T> Ahead<T>(Func<T> work);

    /// <summary>Waits before a failed write is tried again.</summary>
    void AwaitRetry(ManualResetEventSlim stopping, TimeSpan atMost);
}
