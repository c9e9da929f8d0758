using System.Runtime.CompilerServices;
using Redoubt.Processes;

namespace Redoubt.Archive.Stores;

/// <summary>A folder as an object store: one file an object, written beside its name, fsynced and renamed.</summary>
/// <param name="root">The folder; made when the first object comes.</param>
public sealed class FolderStore(string root) : IObjectStore
{
    private const string Unfinished = ".part";

    private readonly string _mountPoint = Mounts.PointOf(Path.GetFullPath(root));

    /// <summary>The folder.</summary>
    public string Root => root;

    /// <inheritdoc/>
    public async Task PutAsync(string name, ReadOnlyMemory<byte> contents, CancellationToken cancellation)
    {
        string path = Path.Combine(root, name), temporary = $"{path}.{Guid.NewGuid():N}{Unfinished}";
        try
        {
            string folder = Path.GetDirectoryName(path)!;
            if (!Directory.Exists(folder))
            {
                RequireMounted();
                Directory.CreateDirectory(folder);
            }

            using (var file = File.OpenHandle(temporary, FileMode.CreateNew, FileAccess.Write, preallocationSize: contents.Length))
            {
                await RandomAccess.WriteAsync(file, contents, 0, cancellation).ConfigureAwait(false);
                NativeIo.Sync(file);
            }

            File.Move(temporary, path, overwrite: true);
            NativeIo.SyncDirectory(folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            TryDelete(temporary);
            throw new ObjectStoreException($"{path} cannot be written: {e.Message}", e);
        }
    }

    /// <inheritdoc/>
    public async Task<ArraySegment<byte>?> GetAsync(string name, byte[]? spare, CancellationToken cancellation)
    {
        // Who asks for several at once has them read, and checked, on several threads.
        await Task.Yield();
        try
        {
            using var file = new FileStream(Path.Combine(root, name), FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 0, useAsync: true);
            return await StoreReads.ReadAsync(file, file.Length, spare, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            RequireMounted();
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ObjectStoreException($"{Path.Combine(root, name)} cannot be read: {e.Message}", e);
        }
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<StoredObject> ListAsync(string prefix, string after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await Task.Yield();
        foreach (var found in Files(prefix, after))
        {
            cancellation.ThrowIfCancellationRequested();
            yield return found;
        }
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<string>> FoldersAsync(CancellationToken cancellation) => Task.FromResult<IReadOnlyList<string>>(
        Listed(root, () => Directory.EnumerateDirectories(root).Select(d => Path.GetFileName(d)!).Order(StringComparer.Ordinal).ToList()));

    /// <inheritdoc/>
    public Task DeleteAsync(string name, CancellationToken cancellation)
    {
        string path = Path.Combine(root, name);
        try
        {
            if (File.Exists(path))
            {
                File.Delete(path);
            }

            return Task.CompletedTask;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ObjectStoreException($"{path} cannot be deleted: {e.Message}", e);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // Nothing is open.
    }

    private List<StoredObject> Files(string prefix, string after)
    {
        string folder = Path.Combine(root, prefix.Contains('/', StringComparison.Ordinal) ? prefix[..prefix.LastIndexOf('/')] : "");
        return Listed(folder, () => new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories)
            .Where(f => !f.Name.EndsWith(Unfinished, StringComparison.Ordinal))
            .Select(f => (Name: Path.GetRelativePath(root, f.FullName), File: f))
            .Where(f => f.Name.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(f.Name, after) > 0 && f.File.Exists)
            .Select(f => new StoredObject(f.Name, f.File.Length, f.File.LastWriteTimeUtc))
            .OrderBy(f => f.Name, StringComparer.Ordinal)
            .ToList());
    }

    /// <summary>What is in a folder; nothing when it is not there.</summary>
    private List<T> Listed<T>(string folder, Func<List<T>> list)
    {
        try
        {
            if (Directory.Exists(folder))
            {
                return list();
            }

            RequireMounted();
            return [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ObjectStoreException($"{root} cannot be listed: {e.Message}", e);
        }
    }

    /// <summary>What seems absent may be on a disk that has been unmounted. Objects in its place would be hidden when it returns.</summary>
    private void RequireMounted()
    {
        if (_mountPoint != "/" && !Mounts.IsMountPoint(_mountPoint))
        {
            throw new ObjectStoreException($"{root} is on the disk at {_mountPoint}, which is not mounted");
        }
    }

    private static void TryDelete(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It is no object, whatever becomes of it.
        }
    }
}
