using Redoubt.Protocol;
using Redoubt.Storage.Rocks;

namespace Redoubt.Storage.Pages;

/// <summary>
/// Writes the rows of each <see cref="ApplyBatch"/> to the store, in order. It is double-buffered: one batch can be written on another
/// thread while the next is filled (docs/decisions/0291). Only one thread may call it.
/// </summary>
/// <remarks>Once a write on another thread has failed, every later call throws: the store must hold a prefix of the WAL.</remarks>
internal sealed class BatchWriter(PageStore store) : IDisposable
{
    private Contents _filled = new();
    private Contents? _handedOver;
    private Task _writing = Task.CompletedTask;

    /// <summary>The rows of the batch that is being filled.</summary>
    public WriteBatch Rows => _filled.Rows;

    /// <summary>The blocks whose free space that batch makes stale.</summary>
    public Dictionary<HeapStripe, StaleBlocks> Marks => _filled.Marks;

    /// <param name="taken">The partitions of which the batch may have rows.</param>
    public void Write(Partitions taken)
    {
        Wait();
        Write(_filled, taken);
    }

    /// <summary>Starts writing the filled batch through <paramref name="run"/>, and begins an empty one in the other buffer.</summary>
    public void BeginWrite(Partitions taken, Func<Action, Task> run)
    {
        Wait();
        var contents = _filled;
        _writing = run(() => Write(contents, taken));
        (_filled, _handedOver) = (_handedOver ?? new Contents(), contents);
    }

    /// <summary>Returns when the store has all that was handed over.</summary>
    public void Wait() => _writing.GetAwaiter().GetResult();

    /// <summary>Frees the buffers of batches that are written. The one that is being filled must be empty.</summary>
    public void ReleaseMemory()
    {
        Dispose();
        _filled = new Contents();
        _handedOver = null;
    }

    public void Dispose()
    {
        _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        _filled.Rows.Dispose();
        _handedOver?.Rows.Dispose();
    }

    private void Write(Contents contents, Partitions taken)
    {
        store.Held.Record();
        store.FreeSpace.Write(contents.Rows, contents.Marks);
        store.Held.Written(taken);
        contents.Marks.Clear();
        contents.Rows.Clear();
    }

    private sealed class Contents
    {
        public WriteBatch Rows { get; } = new();

        public Dictionary<HeapStripe, StaleBlocks> Marks { get; } = [];
    }
}
