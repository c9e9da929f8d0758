using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Redoubt.Archive.Stores;

namespace Redoubt.Storage.Tests;

/// <summary>Objects in memory, listed in pages as S3 does. It counts requests, and holds reads back until it is told to answer.</summary>
internal sealed class PagedStore : IObjectStore
{
    public const int PageLength = 100;
    private readonly ConcurrentDictionary<string, byte[]> _objects = [];
    private readonly Lock _gate = new();
    private int _gets;
    private int _listings;
    private int _listing;

    public int Gets => Volatile.Read(ref _gets);

    public int Listings => Volatile.Read(ref _listings);

    public int MostListingsAtOnce { get; private set; }

    /// <summary>Reads are answered when this has completed.</summary>
    public Task Answers { get; set; } = Task.CompletedTask;

    /// <summary>Runs after each deletion.</summary>
    public Action? Deleted { get; set; }

    /// <summary>Names of all objects, in order.</summary>
    public List<string> Names => [.. _objects.Keys.Order(StringComparer.Ordinal)];

    public Task PutAsync(string name, ReadOnlyMemory<byte> contents, CancellationToken cancellation)
    {
        _objects[name] = contents.ToArray();
        return Task.CompletedTask;
    }

    public async Task<ArraySegment<byte>?> GetAsync(string name, byte[]? spare, CancellationToken cancellation)
    {
        Interlocked.Increment(ref _gets);
        await Answers.WaitAsync(cancellation);
        return _objects.TryGetValue(name, out byte[]? found) ? new ArraySegment<byte>([.. found]) : default(ArraySegment<byte>?);
    }

    public async IAsyncEnumerable<StoredObject> ListAsync(
        string prefix, string after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (true)
        {
            lock (_gate)
            {
                (_listings, MostListingsAtOnce) = (_listings + 1, Math.Max(MostListingsAtOnce, ++_listing));
            }

            await Task.Delay(5, cancellation);
            lock (_gate)
            {
                _listing--;
            }

            var rest = _objects.Where(o => o.Key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(o.Key, after) > 0)
                .OrderBy(o => o.Key, StringComparer.Ordinal).Take(PageLength + 1).ToList();
            foreach (var (name, contents) in rest.Take(PageLength))
            {
                yield return new StoredObject(after = name, contents.Length, default);
            }

            if (rest.Count <= PageLength)
            {
                yield break;
            }
        }
    }

    public Task<IReadOnlyList<string>> FoldersAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<string>>([.. Names.Select(name => name.Split('/')[0]).Distinct()]);

    public Task DeleteAsync(string name, CancellationToken cancellation)
    {
        _objects.TryRemove(name, out _);
        Deleted?.Invoke();
        return Task.CompletedTask;
    }

    public void Dispose() => _objects.Clear();
}
