using System.Collections.Concurrent;
using Redoubt.Archive.Stores;

namespace Redoubt.Storage.Tests.Archiving;

/// <summary>Records what is read from a store and written to it.</summary>
internal sealed class CountedStore(IObjectStore store) : IObjectStore
{
    public ConcurrentQueue<string> Gets { get; } = [];

    public ConcurrentQueue<int> PutBytes { get; } = [];

    public void Reset()
    {
        Gets.Clear();
        PutBytes.Clear();
    }

    public Task PutAsync(string name, ReadOnlyMemory<byte> contents, CancellationToken cancellation)
    {
        PutBytes.Enqueue(contents.Length);
        return store.PutAsync(name, contents, cancellation);
    }

    public Task<ArraySegment<byte>?> GetAsync(string name, byte[]? spare, CancellationToken cancellation)
    {
        Gets.Enqueue(name);
        return store.GetAsync(name, spare, cancellation);
    }

    public IAsyncEnumerable<StoredObject> ListAsync(string prefix, string after, CancellationToken cancellation) =>
        store.ListAsync(prefix, after, cancellation);

    public Task<IReadOnlyList<string>> FoldersAsync(CancellationToken cancellation) => store.FoldersAsync(cancellation);

    public Task DeleteAsync(string name, CancellationToken cancellation) => store.DeleteAsync(name, cancellation);

    public void Dispose() => store.Dispose();
}
