using Microsoft.Win32.SafeHandles;
using Redoubt.Processes;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;

namespace Redoubt.Storage.Segments;

/// <summary>The folder into which a peer's files come. While one is written, those before it are checked and made durable. Not thread-safe.</summary>
internal sealed class IncomingStore : IDisposable
{
    private const int MostClosing = 4;

    /// <summary>Bytes after which the disk is told to begin with them: all at the end would hold up the log's writes.</summary>
    private const ulong WriteBackEvery = 4 << 20;

    private readonly string _folder;
    private readonly Dictionary<string, StoreFile> _held;
    private readonly HashSet<string> _named = [];
    private readonly Queue<Task> _closing = new();
    private StoreFile _file = new();
    private SafeFileHandle? _handle;

    /// <summary>Reads what is there: after a crash only the bytes say what was copied.</summary>
    public IncomingStore(string folder)
    {
        _folder = folder;
        _held = Directory.CreateDirectory(folder).GetFiles().ToDictionary(f => f.Name, f => StoreFiles.Describe(f.FullName));
    }

    /// <summary>What an earlier attempt has left.</summary>
    public IEnumerable<StoreFile> Held => _held.Values;

    /// <summary>Writes the next chunk.</summary>
    /// <param name="file">What its file is with it.</param>
    /// <param name="data">Its bytes.</param>
    /// <exception cref="StoreCorruptException">It is damaged, does not follow the one before, or names no file of this folder.</exception>
    /// <exception cref="RocksDbException">An earlier file has rotted where it comes from.</exception>
    public void Add(StoreFile file, ReadOnlySpan<byte> data)
    {
        string name = file.Name;
        if (_handle is null || name != _file.Name)
        {
            if (name is "" or ['.', ..] || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-') || !_named.Add(name))
            {
                throw new StoreCorruptException($"'{name}' cannot be the next file of a page store");
            }

            Close();
            _file = file.Length > (ulong)data.Length && _held.TryGetValue(name, out var held) ? held : StoreFiles.Empty(name);
            _handle = File.OpenHandle(Path.Combine(_folder, name), _file.Length > 0 ? FileMode.Open : FileMode.Create, FileAccess.ReadWrite);
        }

        ulong at = _file.Length;
        _file = _file.With(data);
        if (!_file.Equals(file))
        {
            throw new StoreCorruptException($"what came of {name} at offset {at} fails its CRC");
        }

        RandomAccess.Write(_handle, data, (long)at);
        if (at / WriteBackEvery != _file.Length / WriteBackEvery)
        {
            NativeIo.BeginWriteBack(_handle);
        }
    }

    /// <summary>All has come: afterwards the folder holds these files and no other, durably.</summary>
    /// <param name="keep">Path of one more that stays.</param>
    /// <exception cref="RocksDbException">One has rotted where it comes from.</exception>
    public void Finish(string? keep = null)
    {
        Close();
        AwaitClosed(but: 0);
        foreach (string path in Directory.GetFiles(_folder).Where(p => p != keep && !_named.Contains(Path.GetFileName(p))))
        {
            File.Delete(path);
        }

        NativeIo.SyncDirectory(_folder);
    }

    public void Dispose()
    {
        _handle?.Dispose();
        Task.WhenAll(_closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
    }

    private void Close()
    {
        AwaitClosed(but: MostClosing - 1);
        if (_handle is { } handle)
        {
            string name = _file.Name;
            _handle = null;
            _closing.Enqueue(Task.Factory.StartNew(() => Close(handle, name), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        }
    }

    private void AwaitClosed(int but)
    {
        while (_closing.Count > but)
        {
            _closing.Dequeue().GetAwaiter().GetResult();
        }
    }

    private static void Close(SafeFileHandle handle, string name)
    {
        using (handle)
        {
            NativeIo.Sync(handle);
            if (name.EndsWith(BlobFile.Extension, StringComparison.Ordinal))
            {
                BlobFile.Verify(handle, name);

                // Nobody reads it soon. The next files get its memory, not that of the node's other copies.
                NativeIo.DropCache(handle);
            }
        }
    }
}
