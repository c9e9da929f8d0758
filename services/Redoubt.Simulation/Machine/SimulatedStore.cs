using Redoubt.Archive.Stores;

namespace Redoubt.Simulation.Machine;

/// <summary>Objects that all storage processes see, each a while after it asked.</summary>
internal sealed class SimulatedStore(SimulatedTime time, Random random)
{
    private readonly SortedDictionary<string, (byte[] Contents, DateTimeOffset Written)> _objects = new(StringComparer.Ordinal);

    /// <summary>Gets the name of every object that is stored, before it is.</summary>
    public Action<string>? Storing { get; set; }

    /// <summary>Gets every object once it is stored.</summary>
    public Action<string, byte[]>? Stored { get; set; }

    /// <summary>Gets the name in every request to delete, when it is sent.</summary>
    public Action<string>? Deleting { get; set; }

    /// <summary>For the name in a write or a delete: the request fails, and is carried out so much later; null: it is on time.</summary>
    public Func<string, TimeSpan?>? Lateness { get; set; }

    /// <summary>It answers so many times faster, and stalls that much more rarely.</summary>
    public int Speed { get; set; } = 1;

    public IEnumerable<string> Names => _objects.Keys;

    public void Lose(string name) => _objects.Remove(name);

    /// <summary>The store as somebody sees it who asks and is answered at once.</summary>
    public IObjectStore Open() => new View(this, null);

    /// <summary>The store as a process sees it.</summary>
    /// <param name="isDead">The process asks for nothing any more; what it had asked for may be done.</param>
    public IObjectStore Open(Func<bool> isDead) => new View(this, isDead);

    private sealed class View(SimulatedStore store, Func<bool>? isDead) : IObjectStore
    {
        public async Task PutAsync(string name, ReadOnlyMemory<byte> contents, CancellationToken cancellation)
        {
            await WaitAsync().ConfigureAwait(false);
            byte[] bytes = contents.ToArray();
            store.Change(name, () =>
            {
                store.Storing?.Invoke(name);
                store._objects[name] = (bytes, store.Time.GetUtcNow());
                store.Stored?.Invoke(name, bytes);
            });
            await WaitAsync().ConfigureAwait(false);
        }

        public async Task<ArraySegment<byte>?> GetAsync(string name, byte[]? spare, CancellationToken cancellation)
        {
            await WaitAsync().ConfigureAwait(false);
            return store._objects.TryGetValue(name, out var found) ? new ArraySegment<byte>(found.Contents.ToArray()) : default(ArraySegment<byte>?);
        }

        public async IAsyncEnumerable<StoredObject> ListAsync(string prefix, string after, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
        {
            await WaitAsync().ConfigureAwait(false);
            foreach (var (name, (contents, written)) in store._objects.Where(o => o.Key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(o.Key, after) > 0).ToList())
            {
                yield return new StoredObject(name, contents.Length, written);
            }
        }

        public async Task<IReadOnlyList<string>> FoldersAsync(CancellationToken cancellation)
        {
            await WaitAsync().ConfigureAwait(false);
            return [.. store._objects.Keys.Select(k => k.Split('/')[0]).Distinct()];
        }

        public async Task DeleteAsync(string name, CancellationToken cancellation)
        {
            await WaitAsync().ConfigureAwait(false);
            store.Deleting?.Invoke(name);
            store.Change(name, () => store.Lose(name));
        }

        public void Dispose()
        {
            // Nothing is open.
        }

        private async Task WaitAsync()
        {
            if (isDead is null)
            {
                return;
            }

            if (isDead())
            {
                throw new ObjectStoreException("nobody asks any more");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(store.Delay()), store.Time).ConfigureAwait(false);
        }
    }

    private TimeProvider Time => time;

    private void Change(string name, Action change)
    {
        if (Lateness?.Invoke(name) is { } delay)
        {
            time.After(delay, change);
            throw new ObjectStoreException($"{name}: timed out");
        }

        change();
    }

    private double Delay() => random.Next(50 * Speed) == 0 ? random.Next(5000) : 1 + (random.NextDouble() * 40 / Speed);
}
