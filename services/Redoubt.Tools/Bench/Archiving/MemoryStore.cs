using Redoubt.Archive.Stores;

namespace Redoubt.Tools.Bench.Archiving;

/// <summary>The objects behind <see cref="DelayedS3"/>. A benchmark prepares them here without the delay.</summary>
internal sealed class MemoryStore : IObjectStore
{
    private readonly Lock _gate = new();
    private readonly SortedSet<string> _names = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (byte[] Contents, DateTimeOffset Written)> _objects = [];

    public Task PutAsync(string name, ReadOnlyMemory<byte> contents, CancellationToken cancellation)
    {
        lock (_gate)
        {
            _names.Add(name);
            _objects[name] = (contents.ToArray(), DateTimeOffset.UtcNow);
        }

        return Task.CompletedTask;
    }

    public Task<ArraySegment<byte>?> GetAsync(string name, byte[]? spare, CancellationToken cancellation)
    {
        lock (_gate)
        {
            return Task.FromResult(
                _objects.TryGetValue(name, out var found) ? new ArraySegment<byte>([.. found.Contents]) : default(ArraySegment<byte>?));
        }
    }

    public IAsyncEnumerable<StoredObject> ListAsync(string prefix, string after, CancellationToken cancellation) =>
        List(prefix, after, int.MaxValue).ToAsyncEnumerable();

    /// <summary>The first <paramref name="most"/> objects whose names have the prefix and sort after <paramref name="after"/>.</summary>
    public List<StoredObject> List(string prefix, string after, int most)
    {
        string first = string.CompareOrdinal(after, prefix) > 0 ? after : prefix, last = prefix + char.MaxValue;
        lock (_gate)
        {
            return string.CompareOrdinal(first, last) > 0 ? [] :
            [
                .. _names.GetViewBetween(first, last).Where(name => name != after).Take(most)
                    .Select(name => new StoredObject(name, _objects[name].Contents.Length, _objects[name].Written)),
            ];
        }
    }

    public Task<IReadOnlyList<string>> FoldersAsync(CancellationToken cancellation) => Task.FromResult<IReadOnlyList<string>>(Folders(""));

    /// <summary>Names of the folders directly below a prefix.</summary>
    public List<string> Folders(string prefix)
    {
        var folders = new List<string>();
        string after = "";
        while (List(prefix, after, 1) is [var next])
        {
            int slash = next.Name.IndexOf('/', prefix.Length);
            after = slash < 0 ? next.Name : next.Name[..(slash + 1)] + char.MaxValue;
            if (slash >= 0)
            {
                folders.Add(next.Name[prefix.Length..slash]);
            }
        }

        return folders;
    }

    public Task DeleteAsync(string name, CancellationToken cancellation)
    {
        lock (_gate)
        {
            _names.Remove(name);
            _objects.Remove(name);
        }

        return Task.CompletedTask;
    }

    public void Dispose()
    {
        // Nothing is open.
    }
}
