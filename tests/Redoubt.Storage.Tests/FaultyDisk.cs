using Redoubt.Storage.Disks;

namespace Redoubt.Storage.Tests;

/// <summary>The operating system's disk, until it is told to fail.</summary>
internal sealed class FaultyDisk : IDisk
{
    private readonly RealDisk _real = RealDisk.Instance;

    /// <summary>Why nothing can be written; null: everything can.</summary>
    public volatile string? Failure;

    /// <summary>So many writes, syncs and renames succeed, then all fail; null: no limit.</summary>
    public int? StepsLeft { get; set; }

    /// <summary>Bytes at the beginning of a failing direct write that do not arrive, while the rest does; null: nothing arrives.</summary>
    public int? Torn { get; set; }

    /// <summary>Is told of a folder whose names are about to be made durable, and may take its time.</summary>
    public Action<string>? Syncing { get; set; }

    /// <summary>Is told of a file that is about to be written whole, and may take its time.</summary>
    public Action<string>? Writing { get; set; }

    /// <summary>Direct writes pretend to have sectors of this length; null: they are real.</summary>
    public int? Sector { get; init; }

    /// <summary>Is told the place and the length of each direct write.</summary>
    public Action<long, int>? WritingDirectly { get; set; }

    /// <summary>Writes that have failed.</summary>
    public int Failures => _failures;

    /// <summary>Reads of open files.</summary>
    public int Reads => _reads;

    private int _failures;
    private int _reads;

    public void CreateFolder(string path) => _real.CreateFolder(path);

    public bool FolderExists(string path) => _real.FolderExists(path);

    public bool FileExists(string path) => _real.FileExists(path);

    public IReadOnlyList<string> Files(string folder, string ending) => _real.Files(folder, ending);

    public IDiskFile Open(string path, bool create)
    {
        if (create)
        {
            Check();
        }

        return new Faulty(this, _real.Open(path, create), isDirect: false);
    }

    public IDiskFile? OpenDirect(string path) =>
        (Sector is null ? _real.OpenDirect(path) : _real.Open(path, create: false)) is { } file
            ? new Faulty(this, file, isDirect: true)
            : null;

    public byte[] ReadAll(string path) => _real.ReadAll(path);

    public void WriteAll(string path, byte[] bytes)
    {
        Check();
        Writing?.Invoke(path);
        _real.WriteAll(path, bytes);
    }

    public void Move(string from, string to)
    {
        Check();
        _real.Move(from, to);
    }

    public void Delete(string path) => _real.Delete(path);

    public void SyncFolder(string path)
    {
        Check();
        Syncing?.Invoke(path);
        _real.SyncFolder(path);
    }

    public Task<T> Ahead<T>(Func<T> work) => _real.Ahead(work);

    public void AwaitRetry(ManualResetEventSlim stopping, TimeSpan atMost) => stopping.Wait(TimeSpan.FromMilliseconds(20));

    private void Check()
    {
        if (StepsLeft-- == 0)
        {
            Failure = "the process has died";
        }

        if (Failure is { } failure)
        {
            Interlocked.Increment(ref _failures);
            throw new IOException(failure);
        }
    }

    private sealed class Faulty(FaultyDisk disk, IDiskFile file, bool isDirect) : IDiskFile
    {
        public long Length => file.Length;

        public long WrittenLength => file.WrittenLength;

        public int SectorLength => disk.Sector ?? Sectors.Large;

        public bool TryAllocate(long length)
        {
            disk.Check();
            return file.TryAllocate(length);
        }

        public int Read(Span<byte> buffer, long at)
        {
            Interlocked.Increment(ref disk._reads);
            return file.Read(buffer, at);
        }

        public void Write(ReadOnlySpan<byte> bytes, long at)
        {
            if (disk.Failure is not null && isDirect && disk.Torn is { } torn && bytes.Length > torn)
            {
                file.Write(bytes[torn..], at + torn);
            }

            disk.Check();
            (isDirect ? disk.WritingDirectly : null)?.Invoke(at, bytes.Length);
            file.Write(bytes, at);
        }

        public void DataSync()
        {
            disk.Check();
            file.DataSync();
        }

        public void Sync()
        {
            disk.Check();
            file.Sync();
        }

        public void DropCache() => file.DropCache();

        public void Dispose() => file.Dispose();
    }
}
