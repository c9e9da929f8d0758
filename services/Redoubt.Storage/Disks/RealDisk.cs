using Redoubt.Processes;

namespace Redoubt.Storage.Disks;

/// <summary>The operating system's.</summary>
internal sealed class RealDisk(Ballast? ballast = null) : IDisk
{
    public static readonly RealDisk Instance = new();

    private volatile bool _isClosed;

    /// <summary>Its volume is closed, and may be opened again: a task that has outlived it changes no file any more.</summary>
    public void Close() => _isClosed = true;

    public void CreateFolder(string path) => Directory.CreateDirectory(Writable(path));

    public bool FolderExists(string path) => Directory.Exists(path);

    public bool FileExists(string path) => File.Exists(path);

    public FileIdentity? Identify(string path) => FileIdentity.Of(path);

    public IReadOnlyList<string> Files(string folder, string ending) => [.. Directory.EnumerateFiles(folder, "*" + ending).Order(StringComparer.Ordinal)];

    public IDiskFile Open(string path, bool create) => new RealFile(File.OpenHandle(
        Writable(path), create ? FileMode.Create : FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete));

    public IDiskFile? OpenDirect(string path) => NativeIo.OpenDirect(path) is { } handle ? new RealFile(handle) : null;

    public void ExpectFile(long bytes) => ballast?.ReleaseForFile(bytes);

    public byte[] ReadAll(string path) => File.ReadAllBytes(path);

    public void WriteAll(string path, byte[] bytes) => File.WriteAllBytes(Writable(path), bytes);

    public void Move(string from, string to)
    {
        if (Directory.Exists(Writable(from)))
        {
            Directory.Move(from, to);
        }
        else
        {
            File.Move(from, to, overwrite: true);
        }
    }

    public void Delete(string path) => File.Delete(Writable(path));

    public void SyncFolder(string path) => NativeIo.SyncDirectory(path);

    public Task<T> Ahead<T>(Func<T> work) => Task.Run(work);

    public void AwaitRetry(ManualResetEventSlim stopping, TimeSpan atMost) => stopping.Wait(atMost);

    private string Writable(string path) => _isClosed ? throw new ObjectDisposedException(path) : path;
}
